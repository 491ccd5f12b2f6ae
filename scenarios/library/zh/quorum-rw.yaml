# The narration of quorum-rw in Chinese, by the English line.
title: "R + W > N：重叠的读写法定人数保证什么，不保证什么"
about: "有三个副本；W 个副本收到，写入就完成；R 个副本回答，读取就完成。如果 R + W > N，每次读都会遇到最近完成的写入，很多人以为这就是强一致性。但进行中的写入既非完成也非未做：一个读者可能看到它，下一个却看不到。只有读者在回答前把读到的值写回，这些副本才像一份数据。而 R = W = 1 时，读甚至会漏掉已完成的写入。"
run without-write-back: "读返回两个副本的说法，下一次读却回到过去"
run with-write-back: "读先把结果存到两个副本上，不再有读回到过去"
run one-and-one: "R = W = 1，读漏掉已完成的写入"
"V is old on n1, n2 and n3. A read needs two answers, a write two disks.":
  "n1、n2、n3 上的 V 都是 old。两个应答算一次读，两个落盘算一次写。"
"Watch which replicas have \"new\", and which two answer a reader.":
  "注意哪些副本有 new，又是哪两个副本应答读取者。"
"The writer writes \"new\" at n1. n1 asks for the version numbers, puts \"new\" on its own disk, and sends it to n2 and n3.":
  "写入者在 n1 写入 new。n1 先询问版本号，再写自己的磁盘，并发给 n2 和 n3。"
"n1's messages are held up in the network. One replica has \"new\", two have \"old\"; the write is not done.":
  "n1 发出的消息在网络中被拖住。一个副本是 new，两个是 old；写入没有完成。"
"One reader asks n1, and 50 ms later a second one asks n3. May the second read \"old\" after the first has read \"new\"?":
  "第一个读取者问 n1，50 毫秒后第二个读取者问 n3。第一个读到 new 之后，第二个还可能读到 old 吗？"
"No: the first is answered only once n2 has \"new\", too. The second does get \"old\" here, but before the first has its answer.":
  "不可能：要等 n2 也有了 new，第一个读取者才得到回答。这里第二个确实读到 old，但那时第一个还没有得到回答。"
"Why: the write is neither done nor undone. Only a reader that writes back makes sure that the next one sees it.":
  "原因：这次写入既不算完成，也不算没写。读取者把读到的写回去，才能保证后来的读取者也看到。"
"The write is done by now, and every reader gets \"new\".":
  "这时写入已经完成，谁读都是 new。"
"Try in `step`: go back to 1.04 s and press X, so that nothing is held up. Who reads \"old\" now?":
  "在 `step` 里试试：退回 1.04 秒按 X，让消息不被拖住。现在谁读到 old？"
"V is old on n1, n2 and n3. A read needs one answer, a write one disk.":
  "n1、n2、n3 上的 V 都是 old。一个应答算一次读，一个落盘算一次写。"
"Watch which replica has \"new\", and which one answers a reader.":
  "注意哪个副本有 new，又是哪个副本应答读取者。"
"The writer writes \"new\" at n1, and is told that it is done as soon as n1 has it on disk.":
  "写入者在 n1 写入 new；n1 一落盘，就告诉它写完了。"
"The write is done. What do the readers at n1 and at n3 read?":
  "写入已经完成。在 n1 和 n3 的读取者各读到什么？"
"\"new\" at n1, \"old\" at n3: the replica that answers need not be the one that was written. The store is fast and always available, and it promises no more than that.":
  "n1 上是 new，n3 上是 old：应答的那个副本未必是写过的那个。这样的存储又快又总是可用，它保证的也只有这些。"
"Why: R + W = 2 is not greater than N = 3, so the replicas written and the replicas read need not overlap.":
  "原因：R + W = 2，不大于 N = 3，所以写过的副本和应答的副本不一定相交。"
"The delayed messages have arrived, and the replicas agree.":
  "被拖住的消息到了：各副本一致。"
"Try in `step`: crash n1 (c) just after the write is done. Who has \"new\" then?":
  "在 `step` 里试试：写入刚完成就让 n1 崩溃（c）。还有谁知道 new？"
"Yes. n1 has \"new\" and n2 has \"old\", so the first gets \"new\"; n3 and n2 both have \"old\", so the second gets that.":
  "可能。n1 有 new，n2 有 old，于是第一个读到 new；n3 和 n2 都是 old，于是第二个读到 old。"
