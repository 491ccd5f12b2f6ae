# The narration of paxoscommit-coordinator-crash in Chinese, by the English line.
title: "协调者死了，只有两阶段提交还在等它"
about: "两个参与者都已承诺提交时，转账的协调者崩溃，并且一直不恢复。两阶段提交中只有协调者知道决定：两个参与者锁着账户等它回来。Paxos Commit 中，它们的投票由多数接受者选定：超时的参与者去问接受者即可。F=0 时只有协调者上的一个接受者，Paxos Commit 就是两阶段提交，同样要等。"
run paxos: "三个接受者，允许一个出故障"
run no-spare: "协调者是唯一的接受者"
run two-phase: "两阶段提交"
"The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both prepare, and lock the accounts.":
  "柜员请 n1 把 30 从 kim（在 n2 上）转给 zoe（在 n3 上）。两边都进入准备状态，并锁住账户。"
"n1 crashes before it has heard from them.":
  "n1 还没收到它们的投票就死了。"
"kim and zoe ask for their balances. n2 and n3 have promised to commit, but do not know the outcome. Can they answer?":
  "kim 和 zoe 查询余额。n2 和 n3 已经承诺可以提交，却不知道结果。它们能回答吗？"
"Not before n1 is back: only n1 can tell them the outcome.":
  "n1 回来之前不能：只有 n1 能告诉它们结果。"
"n1 comes back.":
  "n1 回来了。"
"Yes, after a moment: n2 and n3 are two of three acceptors, and can find out the outcome without n1.":
  "稍等片刻就能：三个接受者里有 n2 和 n3 两个，没有 n1 也能查出结果。"
