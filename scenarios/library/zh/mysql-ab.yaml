# The narration of mysql-ab in Chinese, by the English line.
title: "在 A 写 2，到 B 去读：强一致、弱一致和最终一致"
about: "数据库 A 向数据库 B 复制。客户端在 A 写入 2，然后在 B 读取。强一致性下它读到 2，必要时要等待。弱一致性不作任何承诺。最终一致性下，复制延迟期间读到旧值 1，之后读到 2。链路快并不能让复制变成强一致：见 `fast` 这次运行。今天 A 和 B 就是 MySQL 的主库和从库，`fast` 就是半同步复制加从库读。"
run strong: "B 收到写入后 A 才应答，B 回答前先问 A"
run fast: "A 等 B 写入磁盘，B 按自己的状态回答"
run weak: "什么都不传送，B 永远不知道这次写入"
run eventual: "A 立即应答，之后再传送"
"x is 1 on A and on B. What A ships takes two seconds to reach B.":
  "x 在 A 和 B 上都是 1。A 发出的数据要两秒才到 B。"
"Watch when A answers the writer, and when B answers the reader.":
  "注意 A 何时应答写入者，B 何时应答读取者。"
"The writer writes 2 on A. A answers only once B has it on disk, too.":
  "写入者在 A 写入 2。B 也把它写到磁盘之后，A 才应答。"
"The write is acknowledged, and the reader asks B. When is it answered, and with what?":
  "写入已经确认，读取者来问 B。它何时得到回答？读到什么？"
"With 2, but after a wait: B must ask A for the latest position, a round trip of four seconds. Strong consistency costs time.":
  "读到 2，但要等：B 必须先问 A 进展到哪里，一来一回四秒。强一致性要用时间来换。"
"Why: an answer has to wait until it cannot be wrong, and that takes messages both ways.":
  "原因：回答必须等到不可能出错为止，这需要一来一回的消息。"
"Try in `step`: go back to 9 s, cut A from B with P, and see who is still answered.":
  "在 `step` 里试试：退回 9 秒，用 P 切断 A 和 B，看看谁还能得到回答。"
"x is 1 on A and on B, but A does not replicate to B.":
  "x 在 A 和 B 上都是 1，但 A 不向 B 复制。"
"Watch x on A and on B: no message carries the write from one to the other.":
  "注意 A 和 B 上的 x：没有任何消息把这次写入带到另一边。"
"The writer writes 2 on A and is answered at once.":
  "写入者在 A 写入 2，立刻得到应答。"
"The reader asks B now, and again fifteen seconds after the write. What does it read the second time?":
  "读者现在问 B，写入十五秒后再问一次。第二次读到什么？"
"1, as before. Weak consistency promises nothing, not even that waiting helps.":
  "还是 1。弱一致性什么都不保证，等多久也不保证。"
"Why: nobody tells B. A quick answer from A says nothing about the other copy.":
  "原因：没有人通知 B。A 应答得快，并不说明另一份副本的情况。"
"Try in `step`: the next run (R) ships the write afterwards. When does B answer 2 there?":
  "在 `step` 里试试：下一个运行（R）会在应答之后再复制。那里 B 何时回答 2？"
"Watch the message from A to B: it takes two seconds.":
  "注意从 A 到 B 的消息：它在路上要走两秒。"
"The writer writes 2 on A and is answered at once; B will receive it two seconds later.":
  "写入者在 A 写入 2，立刻得到应答；B 两秒后才知道。"
"The reader asks B half a second after the write was acknowledged. What does it read?":
  "写入确认半秒之后，读取者来问 B。读到什么？"
"1: the window of inconsistency lasts as long as the replication lag. Later it reads 2.":
  "1：不一致窗口与复制延迟一样长。过后就读到 2。"
"Why: A did not wait for B. Once the message has arrived the window is closed, and B answers 2 from then on.":
  "原因：A 没有等 B。消息到达后窗口关闭，此后 B 一直回答 2。"
"Try in `step`: go back to 9 s, cut the link with P, and heal it with H later. How long is the window now?":
  "在 `step` 里试试：退回 9 秒，用 P 切断链路，过一会儿再用 H 恢复。现在窗口有多长？"
"x is 1 on A and on B. The link is fast now: a message takes 20 ms.":
  "x 在 A 和 B 上都是 1。这次链路很快：一条消息只要 20 毫秒。"
"Watch B: when is 2 in its log, and when does it answer 2?":
  "注意 B：2 何时进入它的日志？它又何时回答 2？"
"The writer writes 2 on A, and is answered after 40 ms, once B has it on disk.":
  "写入者在 A 写入 2。40 毫秒后 B 已写到磁盘，A 才应答。"
"2 is on both disks, and the writer has been told so. Is fast synchronous replication strong consistency?":
  "2 已经在两边的磁盘上，写入者也得到了确认。快速的同步复制就是强一致性吗？"
"Not if B answers from its own state. B has 2 in its log, but applies it only when A says so, and that takes another 20 ms. Until then it answers 1.":
  "如果 B 用自己的状态来回答，就不是。2 虽然已在 B 的日志里，但要等 A 通知才生效，这又要 20 毫秒。在此之前 B 仍回答 1。"
"Why: a fast link shortens the window but does not close it. In the first run (strong) B asks A before it answers.":
  "原因：链路快只能缩短窗口，不能消除它。在第一个运行（strong）里，B 先问 A 再回答。"
"Try in `step`: go to 10.043 s and cut A from B with P. How long does B answer 1 now?":
  "在 `step` 里试试：到 10.043 秒，用 P 切断 A 和 B。现在 B 回答 1 多久？"
