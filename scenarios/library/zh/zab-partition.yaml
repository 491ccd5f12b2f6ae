# The narration of zab-partition in Chinese, by the English line.
title: "分区把 Zab 集群分成两半：少数派停下，多数派继续服务"
about: "领导者和少数节点一起被隔离。它再也得不到法定人数的确认，于是停下；多数派选出新的领导者，继续服务。分区恢复后，少数派追赶上来。它落后太多，日志连同其中未获法定人数的内容都被快照（SNAP）取代。已确认的内容一条不丢，也没有读到旧值。"
run three-nodes: "三个节点：少数派只有领导者"
run five-nodes: "五个节点：少数派是领导者和一个跟随者"
"Three nodes elect a leader. Any two of them are a quorum.":
  "三个节点选出领导者。任何两个就是法定人数。"
"Watch both sides: which nodes still answer, and in which epoch.":
  "注意两边：谁还在应答，处于哪个纪元（epoch）。"
"The leader is cut off from the other two.":
  "网络分区：领导者与另外两个节点隔离。"
"The old leader does not notice the partition. May it go on answering reads and writes?":
  "旧领导者不知道链路断了。它可以继续应答读写吗？"
"No. A write needs acknowledgements from a quorum; a read needs a quorum to confirm that it still leads. It gets neither, and gives up after syncLimit ticks.":
  "不行。写要法定人数的确认，读要法定人数证实它仍是领导者。两样都得不到，过了 syncLimit 个 tick 它就放弃。"
"By now the other two have elected a new leader with a higher epoch, and serve clients.":
  "这时另外两个节点已选出纪元更高的新领导者，开始服务。"
"Why: at most one side has a quorum, and its epoch is higher. Nobody there follows the old leader any more.":
  "原因：法定人数最多只有一个，而且它的纪元更高。再没有人跟随旧领导者。"
"The partition is healed. The old leader joins as a follower and is brought up to date.":
  "链路恢复。旧领导者作为跟随者加入，补齐数据。"
"Try in `step`: go back to 8.1 s and heal the link (h) at once. Is there a second leader then?":
  "在 `step` 里试试：退回 8.1 秒，马上恢复链路（h）。还会有第二个领导者吗？"
"Five nodes elect a leader. Any three of them are a quorum.":
  "五个节点选出领导者。任何三个就是法定人数。"
"The leader and one follower are cut off from the other three.":
  "网络分区：领导者和一个跟随者与另外三个节点隔离。"
"The leader still has one follower that acknowledges its proposals. Is that enough?":
  "领导者还有一个跟随者给它确认。这够吗？"
"No: together they are two of five. Their proposals are logged by two nodes and never committed.":
  "不够：加上它自己，五个里只有两个。它的提议只记在两个节点的日志里，永远不会提交。"
"The other three have elected a new leader, and serve clients. Two nodes may believe that they lead, but only one has a quorum.":
  "另外三个节点选出新领导者，开始服务。可能有两个节点自以为是领导者，但只有一个拥有法定人数。"
"The partition is healed. The two catch up: a snapshot from the leader replaces their logs.":
  "链路恢复。那两个节点补齐：领导者的快照取代了它们的日志。"
"Try in `step`: cut off one more node of the majority (p). Who serves now?":
  "在 `step` 里试试：用 P 从多数派中再隔离一个节点。现在谁还能服务？"
