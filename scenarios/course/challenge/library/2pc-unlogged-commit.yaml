name: 2pc-unlogged-commit
par: 7
violate: ac1
mutant: 2pc-answer-before-logged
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
  crashes: 1
  drops: 3
  timeouts: 1
  timers: {doubt: [n2, n3]}
  manual-fsync: [n1]
  automatic: [Vote, Ack]
text:
  en:
    title: "A 2PC coordinator that announces too early"
    goal: "Make one node commit the transfer and another abort it."
    introduction: >-
      n1 coordinates a transfer from kim's account on n2 to zoe's on n3, and has just sent Prepare.
      A coordinator must have its commit record on disk before it tells anybody. This one does not
      wait for the disk. A participant that has voted yes can ask for the decision (Inquire), and a
      coordinator that has no record of a transaction answers that it was aborted. Votes arrive
      automatically.
    explanation: >-
      The coordinator announced the commit, and then lost the only record of it in a crash. When a
      participant asked, it found nothing and presumed an abort. A transaction commits at the moment
      when the commit record reaches the coordinator's disk, so nobody may be told before.
    timers:
      doubt: "it asks for the decision"
  zh:
    title: "过早宣布决定的 2PC 协调者"
    goal: "让一个节点提交这笔转账，另一个节点中止它。"
    introduction: "n1 正在协调一笔转账：从 n2 上 kim 的账户转到 n3 上 zoe 的账户，刚刚发出 Prepare。协调者必须先把提交记录写入磁盘，才能告诉任何人，而这个协调者不等磁盘写完。投了赞成票的参与者可以询问决定（Inquire）；协调者若没有某个事务的记录，就回答它已中止。投票会自动到达。"
    explanation: "协调者宣布了提交，随后在崩溃中丢失了唯一的记录。参与者来询问时，它什么也找不到，便推定事务已中止。事务是在提交记录写入协调者磁盘的那一刻提交的，所以在此之前不能告诉任何人。"
    timers:
      doubt: "它询问决定"
