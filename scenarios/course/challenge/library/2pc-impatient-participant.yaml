name: 2pc-impatient-participant
par: 7
violate: ac1
mutant: 2pc-prepared-aborts
scenario: |
  protocol: twopc
  parameters: {ranges: "h,p"}
  cluster: {tick: 1m}
  clients: [{name: teller, at: n1}]
  initial: {kim: 100, zoe: 100}
  workload:
    script: [{at: 2s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}]
  check: {from: 1s}
opening: [request.teller]
rules:
  drops: 2
  timeouts: 1
  timers: {doubt: [n2, n3], vote: [n1]}
  timeouts-when-idle: true
  automatic: [Ack]
text:
  en:
    title: "A 2PC participant that will not wait"
    goal: "Make one node commit the transfer and another abort it."
    introduction: >-
      n1 coordinates a transfer from kim's account on n2 to zoe's on n3, and has just sent Prepare.
      A participant that votes yes must wait for the coordinator's Decide, however long that takes.
      These participants abort when they time out instead. Timeouts are long: you can fire one only
      while no message is in flight.
    explanation: >-
      A yes vote gives the coordinator the right to commit. A participant that hears nothing
      afterwards cannot tell a lost commit from a lost abort, so any decision of its own may be
      wrong. It must keep its locks and ask. That is why two-phase commit blocks.
    timers:
      doubt: "it stops waiting for the decision"
      vote: "it stops waiting for votes"
  zh:
    title: "不肯等待的 2PC 参与者"
    goal: "让一个节点提交这笔转账，另一个节点中止它。"
    introduction: "n1 正在协调一笔转账：从 n2 上 kim 的账户转到 n3 上 zoe 的账户，刚刚发出 Prepare。投了赞成票的参与者必须等待协调者的 Decide，无论要等多久。这里的参与者却在超时后自行中止。超时时间很长：只有在没有消息传输时才能触发超时。"
    explanation: "赞成票赋予了协调者提交的权利。参与者之后若听不到消息，就分不清丢失的是提交还是中止，所以它自己作出的任何决定都可能是错的。它只能持有锁并继续询问。这就是两阶段提交会阻塞的原因。"
    timers:
      doubt: "它不再等待决定"
      vote: "它不再等待投票"
