# The narration of scaling-out in Chinese, by the English line.
title: "三个、五个、七个节点遇到同样的故障"
about: "分区容错和扩展是联系在一起的：节点越多，可能出故障的链路就越多，大系统必须能在缺少部分节点时继续工作。这里 3、5、7 个节点面对同样的故障：丢消息的链路、一次崩溃、一次分区、三个节点同时崩溃。2f + 1 个节点中允许 f 个出故障。节点多并不会更快：每次写入都要到达多数派，而多数派也变大了。需要更高写入量的系统，如今天的 Kafka、CockroachDB 和 TiKV，使用许多三到五个节点的小组，每组负责一部分数据。"
run three: "三个节点中允许一个出故障"
run five: "五个节点中允许两个出故障"
run seven: "七个节点中允许三个出故障"
"The users are next to n3, and ask another node if it does not answer.":
  "用户在 n3 旁边。n3 不应答时，他们就去问下一个节点。"
"From now on 3% of all messages are lost.":
  "从现在起，3% 的消息会丢失。"
"n1 crashes for three seconds. Any cluster of three or more nodes can tolerate that.":
  "n1 崩溃三秒。三个以上节点的集群都经得起。"
"n1 and n2 are about to be cut off from all others, and later n1, n2 and n3 crash together. Which clusters keep serving the users: 3, 5 or 7 nodes?":
  "n1 和 n2 马上会与其他节点隔离，随后 n1、n2、n3 一起崩溃。3、5、7 个节点的集群，哪些能继续为用户服务？"
"With 3 nodes, neither failure leaves a majority on the users' side. 5 nodes survive the partition, but not three crashes. 7 nodes survive both.":
  "3 个节点时，两次故障都让用户这边没有多数派。5 个节点经得起隔离，经不起三个节点崩溃。7 个节点两样都经得起。"
"Why: a majority of 2f + 1 nodes is f + 1, so f nodes may be missing: 1 of 3, 2 of 5, 3 of 7.":
  "原因：2f + 1 个节点的多数派是 f + 1 个，所以可以缺 f 个：3 个里缺 1 个，5 个里缺 2 个，7 个里缺 3 个。"
