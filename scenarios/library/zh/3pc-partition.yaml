# The narration of 3pc-partition in Chinese, by the English line.
title: "没有声音的节点不一定死了"
about: "三阶段提交之所以能挺过崩溃，是因为它把沉默的节点当作已死。分区时这是错的。已经预提交的一边提交，另一边中止：一个事务有了两种结局。使用法定人数时，只有一边可以作决定，另一边等到分区恢复。"
run simple: "把沉默的节点当作已死"
run quorum: "使用法定人数，节点从不改变立场"
run e3pc: "使用法定人数，多数派可以采纳较晚的尝试"
"Watch which nodes have precommitted when the partition begins: each side has nothing else to go by.":
  "注意链路断开时谁已经预提交：每一方能依据的只有这个。"
"The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). All vote YES.":
  "柜员请 n1 从 kim（在 n2）转 30 给 zoe（在 n3）。全体投 YES。"
"n1 has told both to precommit. n2 has done so; n3 is cut off before the message arrives.":
  "n1 已通知双方预提交。n2 照办了；n3 还没听到就被隔离。"
"No node is dead. n1 and n2 have precommitted; n3 has not, and is alone. What does each side do?":
  "没有节点宕机。n1 和 n2 已预提交，n3 还没有，而且独自一人。两边各会怎么做？"
"n1 and n2 are a quorum, and commit. n3 alone is not, so it waits until the partition is healed.":
  "n1 和 n2 达到法定人数，于是提交。n3 独自一个达不到，只能等到链路恢复。"
"Why: a silent node may be dead or only cut off. If a decision takes a quorum, at most one side can decide.":
  "原因：沉默的节点可能已经宕机，也可能只是被隔离。若必须有法定人数才能决定，最多只有一方做得到。"
"The partition is healed.":
  "链路恢复。"
"Try in `step`: compare the runs (R); or cut n3 off (p) before anybody has precommitted. How does it end?":
  "在 `step` 里试试：比较各个运行（R）；或者在有人预提交之前用 P 隔离 n3。结局如何？"
"Each side believes that the other is dead, and decides alone: n1 and n2 commit, n3 aborts.":
  "各方都以为对方已经宕机，于是自行决定：n1 和 n2 提交，n3 中止。"
"Why: a silent node may be dead or only cut off. Where each side may decide alone, both do.":
  "原因：沉默的节点可能已经宕机，也可能只是被隔离。若各方都可自行决定，就会各自决定。"
