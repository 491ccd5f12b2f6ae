# The narration of 3pc-split in Chinese, by the English line.
title: "网络分区中的三阶段提交"
about: "三阶段提交把没有回音的节点当作已宕机，由幸存者作决定：其中有人已预提交就提交，否则中止。仍然由 n1 从 n2 上的 kim 转 30 给 n3 上的 zoe，两人各有 100。这次没有节点崩溃，出故障的是网络。"
conclusion: "在分区中，三阶段提交要么在两侧做出不同的决定，要么让其中一侧阻塞。"
run simple: "普通的 3PC"
run quorum: "带法定人数的 3PC"
"Both participants have voted YES, and n1 sends them PreCommit.":
  "两个参与者都投了 YES，n1 向它们发送 PreCommit。"
"A partition cuts n3 off, and its PreCommit is lost. n1 and n2 have precommitted. n3 has only voted YES.":
  "网络分区隔离了 n3，发给它的 PreCommit 丢失了。n1 和 n2 已经预提交，n3 只是投了 YES。"
"Each side will time out on the other. How does the transfer end?":
  "两边都会因等不到对方而超时。这笔转账结局如何？"
"All commit, since all voted YES":
  "全部提交，因为都投了 YES"
"n3 does not know the other votes. Only PreCommit would have told it.":
  "n3 不知道别人的选票，只有 PreCommit 才能告诉它。"
"n1 and n2 commit, and n3 aborts":
  "n1 和 n2 提交，n3 中止"
"Each side takes itself for the only survivors, and applies the rule to what it sees.":
  "两边都以为只有自己幸存，各自按看到的情况套用规则。"
"n1 and n2 commit, and n3 waits for them":
  "n1 和 n2 提交，n3 等待它们"
"n3 cannot tell a partition from two crashes, and after crashes 3PC lets the survivor decide.":
  "n3 分不清是网络分区还是两个节点崩溃了，而崩溃之后 3PC 允许幸存者自行决定。"
"n1 has taken n3 for dead. All other nodes had precommitted, so it has committed and sent DoCommit. n2 takes 30 from kim, and the teller hears of success.":
  "n1 认定 n3 已宕机。其余节点都已预提交，所以它提交并发出了 DoCommit。n2 从 kim 扣除 30，柜员被告知转账成功。"
"n3 times out too, and takes over as coordinator. It sends Poll to ask for the others' states, but no Poll can cross the cut.":
  "n3 也超时了，于是接任协调者。它发送 Poll 询问其他节点的状态，但 Poll 过不了断开的链路。"
"n3 takes the others for dead. It has not precommitted, so it aborts. kim has paid 30 that zoe never gets: one transaction has ended in two ways.":
  "n3 认定其他节点都已宕机。它没有预提交，所以中止。kim 付出了 30，zoe 却永远收不到：同一个事务有了两种结局。"
"The same partition, with a new rule on the right: a decision needs a quorum, here two of the three nodes. n1 and n2 have precommitted, so they commit.":
  "同样的分区，右边采用新规则：做决定需要法定人数，这里是三个节点中的两个。n1 和 n2 已经预提交，所以它们提交。"
"n3 has polled in vain. Alone it is no quorum, so it decides nothing, and keeps zoe's account locked.":
  "n3 的询问没有回音。它自己不够法定人数，所以不作任何决定，继续锁着 zoe 的账户。"
"The partition heals, and n3 learns of the commit. The outcome is the same everywhere, but n3 was blocked, as in 2PC. No commit protocol can guarantee that both sides of a partition decide, and decide alike.":
  "网络恢复连通，n3 得知事务已提交。各处的结局一致了，但 n3 曾被阻塞，和 2PC 一样。没有哪种提交协议能保证分区的两边都作出决定，而且决定相同。"
"On the left, n3 has given up waiting and aborted: 30 have vanished. On the right it is still in doubt.":
  "在左边，n3 不再等待，已经中止：30 凭空消失了。在右边，它仍然悬而未决。"
