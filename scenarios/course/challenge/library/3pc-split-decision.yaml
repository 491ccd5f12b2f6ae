name: 3pc-split-decision
par: 8
violate: ac1
fix: [parameters.termination=quorum]
scenario: |
  protocol: threepc
  parameters: {ranges: "h,p", termination: simple, timeout: 2}
  cluster: {tick: 1m}
  clients: [{name: teller, at: n1}]
  initial: {kim: 100, zoe: 100}
  workload:
    script: [{at: 2s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}]
  check: {from: 1s}
opening: [request.teller]
rules:
  partitions: 1
  timeouts: 5
  timeouts-when-idle: true
  timers: {timeout: [n2, n3], retry: [n1, n2, n3]}
  automatic: [Vote, Done, Ack, Poll, Report, DoCommit, DoAbort]
text:
  en:
    title: "3PC takes silence for a crash"
    goal: "Make one node commit the transfer and another abort it."
    introduction: >-
      n1 coordinates a transfer from kim's account on n2 to zoe's on n3, and has just sent
      CanCommit. If all vote yes, it sends PreCommit, and then DoCommit. A coordinator that gets no
      answer asks once more, and then presumes that the silent nodes have crashed. A participant
      that times out takes over: it commits if a node that it can reach has precommitted, and
      otherwise aborts. Only CanCommit and PreCommit wait for you. You can fire a timeout only while
      no message is in flight.
    explanation: >-
      Each side of the partition took the other for crashed, and finished alone. The side that had
      precommitted committed, and the side that had not aborted. 3PC avoids blocking only if silence
      really means a crash. Requiring a quorum for each decision makes it safe, but then the
      minority blocks.
    timers:
      timeout: "it takes over as coordinator"
      retry: "it asks again, or the second time goes on alone"
  zh:
    title: "3PC 把沉默当作崩溃"
    goal: "让一个节点提交这笔转账，另一个节点中止它。"
    introduction: "n1 正在协调一笔转账：从 n2 上 kim 的账户转到 n3 上 zoe 的账户，刚刚发出 CanCommit。如果全部赞成，它会发出 PreCommit，再发出 DoCommit。协调者得不到应答时会再问一次，之后就认定沉默的节点已经崩溃。参与者超时后会接管：只要它能联系到的节点中有一个已预提交，就提交，否则中止。只有 CanCommit 和 PreCommit 需要你投递。只有在没有消息传输时才能触发超时。"
    explanation: "分区的两侧都以为对方已经崩溃，于是各自完成了事务：已预提交的一侧提交，未预提交的一侧中止。只有当沉默确实意味着崩溃时，3PC 才能避免阻塞。要求每个决定都得到法定人数的支持可以保证安全，但少数一侧就会阻塞。"
    timers:
      timeout: "它接管成为协调者"
      retry: "它再问一次；第二次则不再等待"
