name: paxos-stubborn-proposer
par: 6
violate: agreement
mutant: paxos-own-value-proposed
scenario: |
  protocol: paxos
  parameters: {proposers: all, slots: 1}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n3}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, write: x, value: B}
  check: {from: 1s}
rules:
  drops: 5
  automatic: [Promise, Accepted]
  withheld: [Reject, Heartbeat, Commit, LearnRequest]
text:
  en:
    title: "This Paxos ignores what promises report"
    goal: "Make Paxos choose two different values."
    introduction: >-
      A proposer sends Prepare, and each acceptor answers with a Promise that reports the value it
      has accepted, if any. The proposer then sends Accept, and a value is chosen once two of the
      three nodes have accepted it. These proposers ignore what other nodes report. alice wants n1
      to propose A, and bob wants n3 to propose B. Each proposer is also an acceptor. Replies arrive
      automatically.
    explanation: >-
      Any two majorities share an acceptor, so the second proposer heard of the chosen value in a
      Promise. A correct proposer must then propose that value instead of its own, because it cannot
      tell whether the value is already chosen. That one rule makes a choice final.
  zh:
    title: "这个 Paxos 无视承诺中报告的值"
    goal: "让 Paxos 选定两个不同的值。"
    introduction: "提议者发出 Prepare，每个接受者用 Promise 应答，并报告自己已接受的值（如果有）。随后提议者发出 Accept；三个节点中有两个接受了某个值，它就被选定。这里的提议者无视其他节点报告的值。alice 想让 n1 提议 A，bob 想让 n3 提议 B。每个提议者同时也是接受者。应答会自动到达。"
    explanation: "任意两个多数派都有共同的接受者，所以第二个提议者从 Promise 中得知了已选定的值。正确的提议者此时必须提议这个值而不是自己的值，因为它无法判断这个值是否已被选定。正是这一条规则使选定成为定局。"
