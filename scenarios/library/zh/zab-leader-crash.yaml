# The narration of zab-leader-crash in Chinese, by the English line.
title: "Zab 集群的领导者宕机，已确认的写入一个不丢"
about: "客户端不断读写，其间领导者两次崩溃。法定人数已写入磁盘的内容会保留下来，因为下一次选举的任何法定人数都与它有交集；只有旧领导者才有的内容可能消失，但它从未被确认过。旧领导者回来后成为跟随者，它的日志被改得与新领导者的一致。"
"Three nodes elect a leader, and clients write and read.":
  "三个节点选出领导者，客户端开始读写。"
"Watch the leader: it proposes, waits until a quorum has the proposal on disk, then commits.":
  "注意领导者：它先提议，等法定人数落盘，然后才提交。"
"The leader is about to crash, perhaps in the middle of a write. Which writes may be lost?":
  "领导者即将崩溃，也许正好在写入途中。哪些写入可能丢失？"
"Only those that were not acknowledged. An acknowledged write is on the disks of a quorum, and the next leader needs the votes of a quorum: at least one node is in both, and the newest history wins the election.":
  "只有还没向任何人确认的。已确认的写入在法定人数的磁盘上，新领导者也要法定人数的选票：至少一个节点同属两者，而历史最新者当选。"
"The other two have elected a leader for the next epoch. Clients that heard nothing ask another node.":
  "另外两个节点选出了下一纪元（epoch）的领导者。没得到回音的客户端改问别的节点。"
"Why: two quorums of three nodes share a node, and the newest history among the voters wins.":
  "为什么安全：三个节点中任何两个法定人数必有公共节点，投票者中历史最新者获胜。"
"The crashed node recovers from its disk and follows. The leader sends it what it lacks.":
  "崩溃的节点从磁盘恢复，成为跟随者。领导者把它缺少的内容发给它。"
"Once more: now the new leader crashes, and returns soon after.":
  "再来一次：这回新领导者崩溃，不久又回来。"
"Try in `step`: crash another node (c) while the leader is down. What can the last one do, and why not more?":
  "在 `step` 里试试：领导者停机时再让一个节点崩溃（c）。最后一个能做什么？为什么不能更多？"
