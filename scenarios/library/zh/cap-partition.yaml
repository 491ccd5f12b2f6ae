# The narration of cap-partition in Chinese, by the English line.
title: "CAP 定理"
about: "两个节点各存一份 V。我们想要一致性（C）：每次读取都能看到最近完成的写入。我们也想要可用性（A）：每个正在运行的节点都回答每个请求。而网络可能发生分区（P）：节点之间的消息送不到了。"
conclusion: "分区期间，节点要么回答而可能出错，要么等待。它无法既一致又可用。"
run no-fault: "没有故障"
run stale-answer: "N2 用自己的副本回答"
run no-answer: "N2 先问 N1"
"N1 and N2 both hold V = V0. Client A talks to N1, client B to N2.":
  "N1 和 N2 各存一份 V，都是 V0。客户端 A 连 N1，客户端 B 连 N2。"
"Again the link is cut, A has written V1, and B reads. This time N2 asks N1 before it answers. How long will B wait?":
  "链路再次断开，A 已写入 V1，B 来读。这一次 N2 先问 N1 再回答。B 要等多久？"
"One round trip":
  "一个来回"
"The question cannot cross the cut either.":
  "这个询问同样过不了断开的链路。"
"Until the link is healed":
  "直到链路恢复"
"That may take arbitrarily long.":
  "而这可能要等任意长的时间。"
"The link is healed, M arrives, and the waiting B gets V1 after five seconds. N2 was consistent, but not available during the partition.":
  "链路恢复，M 到达，一直在等的 B 在五秒后得到 V1。N2 保持了一致，但在分区期间不可用。"
"This is the CAP theorem: during a partition, a system must give up consistency or availability. A system that keeps C is called CP, and one that keeps A is called AP.":
  "这就是 CAP 定理：分区期间，系统必须放弃一致性或可用性。保留 C 的系统称为 CP，保留 A 的称为 AP。"
"A writes V1. N1 changes its copy, and sends V1 to N2. Call this message M.":
  "A 写入 V1。N1 修改自己的副本，并把 V1 发给 N2。把这条消息叫作 M。"
"M has arrived, and B reads V1 at N2. While the network works, the system is both consistent and available.":
  "M 已经到达，B 在 N2 读到 V1。只要网络正常，系统就既一致又可用。"
"In this run both nodes stay available: they answer every request at once.":
  "在这次运行中，两个节点都保持可用：每个请求都立刻回答。"
"The link between N1 and N2 is cut, both ways. Neither node can tell.":
  "N1 和 N2 之间的链路双向断开，两个节点都察觉不到。"
"A writes V1, and N1 answers ok. Its message M is held up by the cut.":
  "A 写入 V1，N1 回答 ok。它的消息 M 被断开的链路挡住了。"
"B now reads V at N2. Which rule would let N2 answer during any partition, and always be right?":
  "B 现在到 N2 读 V。哪条规则能让 N2 在任何分区期间都作出回答，而且总是正确？"
"Answer from its own copy":
  "用自己的副本回答"
"That copy is out of date.":
  "那份副本已经过时了。"
"Ask N1, and use its own copy after a timeout":
  "先问 N1，超时就用自己的副本"
"That gives the same old value, only later.":
  "得到的还是那个旧值，只是更晚。"
"There is none":
  "没有这样的规则"
"Nothing that N2 can see depends on A's write.":
  "N2 能看到的一切都与 A 的写入无关。"
"N2 answers V0, although the write of V1 is complete. It is available, but not consistent.":
  "V1 的写入已经完成，N2 却回答 V0。它可用，但不一致。"
"Why: to N2 a late M looks the same as a write that never happened. Without the write, V0 would be the only right answer. So any answer is wrong in one of the two cases.":
  "原因：在 N2 看来，M 迟到和根本没有写入是一样的。如果没有写入，V0 就是唯一正确的回答。所以无论怎样回答，总有一种情况下是错的。"
"The link is healed, M has arrived, and B reads V1. The copies agree again, but the stale answer cannot be taken back.":
  "链路恢复，M 已经到达，B 读到 V1。两份副本重新一致，但那个过时的回答已经收不回来了。"
"The N2 that asks keeps B waiting. The N2 that did not ask has answered wrongly.":
  "先问的那个 N2 让 B 一直等着。不问的那个 N2 已经答错了。"
