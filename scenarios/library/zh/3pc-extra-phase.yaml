# The narration of 3pc-extra-phase in Chinese, by the English line.
title: "三阶段提交：多出的阶段有什么用"
about: "在两阶段提交中，投了 YES 的参与者必须等待崩溃的协调者。三阶段提交（3PC）在投票和提交之间增加了一个阶段。仍然由 n1 从 n2 上的 kim 转 30 给 n3 上的 zoe，然后 n1 崩溃。"
conclusion: "多出的这个阶段让幸存的节点不靠协调者也能做决定，前提是沉默的节点确实已经崩溃。"
run late: "3PC：n1 在多出的阶段中崩溃"
run early: "3PC：n1 在投票之后崩溃"
run two-phase: "2PC：n1 在投票之后崩溃"
"Phase 1 is as in 2PC. n1 has sent CanCommit, 3PC's name for Prepare, and both participants vote YES.":
  "第一阶段与 2PC 相同。n1 发出了 CanCommit（相当于 2PC 的 Prepare），两个参与者都投 YES。"
"The extra phase: n1 does not commit yet, but sends PreCommit, which means \"all have voted YES\". It will commit, and send DoCommit, only after every live participant has acknowledged.":
  "多出的阶段：n1 先不提交，而是发送 PreCommit，意思是“所有参与者都投了 YES”。等每个存活的参与者都确认之后，它才会提交并发送 DoCommit。"
"n1 crashes, and only n3 has received its PreCommit. n3 logs it, and is now \"precommitted\". n2 knows only its own vote.":
  "n1 崩溃了，只有 n3 收到了它的 PreCommit。n3 把它记入日志，进入“已预提交”状态。n2 只知道自己的选票。"
"After a timeout n2 takes over as coordinator. It has sent Poll to ask for everybody's state. n3's Report says \"precommitted\".":
  "超时之后，n2 接任协调者。它发出 Poll 询问各节点的状态。n3 的 Report 回答“已预提交”。"
"n1 stays silent, so n2 takes it for dead. A survivor has precommitted, so all voted YES, and n1 cannot have aborted. n2 will commit, but first repeats the PreCommit phase, in case it crashes too.":
  "n1 始终没有回音，n2 便认定它已宕机。有幸存者已预提交，可见所有参与者都投了 YES，n1 不可能已经中止。n2 准备提交，但先把 PreCommit 阶段重做一遍，以防自己也崩溃。"
"n3 has acknowledged, and n2 has sent DoCommit. Both have committed and released their locks, while n1 is still down.":
  "n3 作了确认，n2 随即发出 DoCommit。双方都已提交并释放了锁，而 n1 仍未恢复。"
"This time n1 crashed right after the votes. n2 polls, and finds that both have voted YES and neither has precommitted. What does it do?":
  "这次 n1 在投票之后立刻崩溃。n2 询问后发现：双方都投了 YES，但都没有预提交。它会怎么做？"
"It waits for n1, which may have committed":
  "等待 n1，因为它可能已经提交"
"In 2PC it may have. In 3PC it commits only after n2 and n3 have precommitted.":
  "在 2PC 中有可能。在 3PC 中，它要等 n2 和 n3 都预提交之后才会提交。"
"It aborts":
  "中止"
"No survivor has precommitted, so n1 cannot have committed.":
  "没有幸存者预提交过，所以 n1 不可能已经提交。"
"It commits, since both voted YES":
  "提交，因为双方都投了 YES"
"n1 may have timed out on a vote, and aborted.":
  "n1 可能因为等某张选票超时而中止了。"
"n2 has sent DoAbort, and both abort. The extra phase ensures that nobody commits while a live node is still unsure of the votes.":
  "n2 发出了 DoAbort，双方都中止。多出的阶段保证了：只要还有存活的节点不清楚投票结果，就没有节点会提交。"
"There are limits. 3PC costs a third round trip. If all nodes crash, the others must wait until the one that crashed last is back. And 3PC assumes that a silent node is dead.":
  "3PC 也有局限。它多花一次往返。如果所有节点都崩溃，先恢复的节点必须等待最后崩溃的那个。而且，3PC 假定没有回音的节点确实已经宕机。"
"The same crash with both protocols. 3PC has aborted, and zoe can read her account. In 2PC, n1 may have committed, so n2 and n3 stay in doubt, and zoe waits.":
  "同样的崩溃，两种协议。3PC 已经中止，zoe 可以读自己的账户。在 2PC 中，n1 可能已经提交，所以 n2 和 n3 悬而未决，zoe 只能等。"
