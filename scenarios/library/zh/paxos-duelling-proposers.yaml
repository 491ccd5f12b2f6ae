# The narration of paxos-duelling-proposers in Chinese, by the English line.
title: "两个提议者互相推翻，没完没了，直到各自随机等待一段时间"
about: "和 Synod 协议一样，每个收到请求的节点都发起自己的投票轮次。它准备好一个轮次，但它的值还没被接受，另一个提议者就准备了更高的轮次；接受者拒绝，前者重新开始。没有任何不安全的事发生，但只要双方都不停地试，就没有进展。FLP 表明没有协议能排除这种情况。不过，随失败次数增长的随机退避仍能结束这场决斗。"
run without-backoff: "被拒绝后立即重新开始"
run with-backoff: "等待一段随机时间，每失败一次就更长"
run one-leader: "其他节点把请求转发给领导者"
"There is no leader. Two clients ask two nodes at nearly the same time.":
  "没有领导者。两个客户端几乎同时请求两个节点。"
"Watch the ballots: each refusal makes the next one higher.":
  "注意提案编号：每被拒绝一次，下一个编号就更大。"
"Each node prepares a ballot of its own. When will one of the two values be chosen?":
  "每个节点各自准备一个提案编号。两个值中的一个何时会被选定？"
"Never, in this run. By the time the acceptors would vote in one ballot, they have already promised the next.":
  "在这个运行里永远不会。一个编号的选票还在路上，接受者就已经承诺了下一个编号。"
"Both clients have given up, and have sent other requests. Thousands of promises were given, and no value got its votes.":
  "两个客户端都放弃了，改提别的请求。承诺给了几千次，却没有一个值得到足够的选票。"
"Why: a proposer needs two undisturbed round trips, and here the other one always interferes.":
  "原因：提案者需要两次往返，中间不被打断；而这里总有人打断。"
"Try in `step`: go back and crash n2 (c) in the middle of the duel. How soon is a value chosen?":
  "在 `step` 里试试：退回去，在对决当中让 n2 崩溃（c）。多久能选定一个值？"
"The same two clients ask the same two nodes.":
  "还是那两个客户端请求那两个节点。"
"Watch how long each waits after a refusal, and who succeeds first.":
  "注意被拒绝后各自等多久，谁先成功。"
"A proposer that is refused now waits for a random time before it tries again, up to twice as long after each failure. Does the duel end?":
  "现在被拒绝的一方会随机等一段时间再试，每失败一次上限加倍。对决会结束吗？"
"Almost certainly, though nobody can say when: sooner or later one of them waits longer than the two round trips that the other needs.":
  "一定会，虽然没人知道何时：迟早有一方等的时间比另一方需要的更长，而后者只需两次往返。"
"All values are chosen, one after the other.":
  "所有的值都选定了，一个接一个。"
"Why: chance makes the waits differ, and longer waits soon leave room for two round trips.":
  "原因：随机让等待时间各不相同，越等越长，很快就容得下两次往返。"
"Try in `step`: go back and delay a message of the winner (w). Does the duel start again?":
  "在 `step` 里试试：退回去，用 w 推迟胜者的一条消息。对决会重新开始吗？"
"A leader was elected before any client asked.":
  "在有人请求之前，领导者已经选出。"
"Watch the three nodes: only one of them proposes.":
  "注意三个节点：只有一个会提案。"
"Nodes that do not lead hand what they are asked to the leader. How many ballots will the two writes need?":
  "不是领导者的节点把请求转交给领导者。这两次写入需要几个新编号？"
"None: the leader has already prepared its ballot for all future slots. Each write takes one round trip.":
  "一个也不要：领导者的编号对以后所有的槽位都已准备好。每次写入只需一次往返。"
"With a stable leader there is nothing to duel about. This is Multi-Paxos.":
  "有了稳定的领导者，就没有什么可对决的。这就是 Multi-Paxos。"
"Why: a single proposer is never refused, and phase 1 is done once for all slots.":
  "原因：只有一个提案者，就没人被拒绝；第一阶段为所有槽位只做一次。"
"Try in `step`: crash the leader (c) before 2 s. What must happen before the writes can succeed?":
  "在 `step` 里试试：在 2 秒之前让领导者崩溃（c）。写入完成之前必须先发生什么？"
