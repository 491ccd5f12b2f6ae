# The narration of 3pc-crash in Chinese, by the English line.
title: "协调者宕机不会阻塞三阶段提交"
about: "三阶段提交在投 YES 和提交之间增加一个状态，处于该状态的参与者都知道所有人投了 YES。所以协调者崩溃时，幸存者能推断它可能作了什么决定，不必等它就作出同样的决定。代价是第三次往返。而如果所有节点都崩溃，只有最后出故障的节点的状态算数，其他节点要等它。"
run waiting: "所有人都已投票、还没人得到通知时，协调者崩溃"
run two-phase: "同样的情况，用两阶段提交"
run precommitted: "所有人都已预提交时，协调者崩溃"
run all-die: "所有节点都崩溃，其他节点等最后出故障的那个"
"The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES, and lock the accounts.":
  "柜员请 n1 从 kim（在 n2）转 30 给 zoe（在 n3）。双方都投 YES，并锁住账户。"
"n1 crashes before it has received the votes.":
  "n1 还没收到投票就宕机了。"
"n2 and n3 have promised to commit if told to. What may they do without n1?":
  "n2 和 n3 已承诺：让提交就提交。没有 n1，它们能做什么？"
"Abort. Neither has precommitted, so n1 cannot have committed: it commits only once it knows that all have precommitted.":
  "中止。两个都在等待，谁也没有预提交，所以 n1 不可能已经提交：它只有知道全体都已预提交才会提交。"
"One of them has asked the other for its state, and both have aborted. The accounts are free; n1 is still down.":
  "其中一个问了另一个的状态，然后双方中止。账户已解锁；n1 仍未恢复。"
"n1 comes back, asks, and is told.":
  "n1 恢复后询问结果，得到了答复。"
"Nothing. n1 may have decided either way, and told the client. They wait, and so does everybody who needs the accounts.":
  "什么都不能做。n1 可能已经作出任一决定，并告诉了客户端。它们只能等，要用这些账户的人也都得等。"
"n1 comes back, and decides.":
  "n1 恢复，并作出决定。"
"The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES, and are told that all have: they precommit.":
  "柜员请 n1 从 kim（在 n2）转 30 给 zoe（在 n3）。双方都投 YES，并得知全体都投了 YES：它们预提交。"
"n1 crashes before it knows that they have.":
  "n1 还不知道它们已预提交就宕机了。"
"The teller does not know the outcome of its transfer, and n1 crashed before deciding. What do n2 and n3 do?":
  "柜员不知道转账的结果，n1 也没来得及作决定。n2 和 n3 会怎么做？"
"Commit. A node that has precommitted knows that all voted YES, and that no node still alive can have aborted.":
  "提交。已预提交的节点知道全体都投了 YES，也知道仍在运行的节点都不可能已经中止。"
"They have committed. The accounts are free; n1 is still down.":
  "它们已经提交。账户已解锁；n1 仍未恢复。"
"The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES.":
  "柜员请 n1 从 kim（在 n2）转 30 给 zoe（在 n3）。双方都投 YES。"
"n1 crashes before it has received the votes. The other two crash a second later, before they time out.":
  "n1 还没收到投票就宕机；约一秒后，另外两个没等到超时也宕机了。"
"n1 and n2 come back. All they know is that they voted YES.":
  "n1 和 n2 恢复。它们只知道自己投过 YES。"
"n1 and n2 can reach each other. Why do they not abort, as two waiting nodes did in the first run?":
  "n1 和 n2 能互相通信。前面两个等待中的节点中止了，为什么它们不中止？"
"n3 may have been the last to fail: it may have gone on without them and decided. They failed earlier, so their states do not count.":
  "n3 是最后宕机的，或者可能是：它也许在没有它们的情况下继续运行，并作出了决定。它们中途宕机过，所以不能以它们所知的为准。"
"n3 comes back. Now every node that may have failed last is present, none has precommitted, and they abort.":
  "n3 恢复。现在可能最后宕机的节点都在场，谁也没有预提交，于是中止。"
