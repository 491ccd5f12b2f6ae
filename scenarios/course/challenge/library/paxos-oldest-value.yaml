name: paxos-oldest-value
par: 6
violate: agreement
mutant: paxos-any-accepted-value
scenario: |
  protocol: paxos
  parameters: {proposers: all, slots: 1}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n3}, {name: carol, at: n2}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, write: x, value: B}
      - {at: 2s, client: carol, write: x, value: C}
  check: {from: 1s}
opening: [request.alice, drop.n1.n3.Prepare, deliver.n1.n2.Prepare, drop.n1.n2.Accept, drop.n1.n3.Accept]
rules:
  drops: 5
  automatic: [Promise, Accepted]
  withheld: [Reject, Heartbeat, Commit, LearnRequest]
text:
  en:
    title: "This Paxos adopts the wrong value"
    goal: "Make Paxos choose two different values."
    introduction: >-
      A proposer that finds accepted values in the promises must adopt the one with the highest
      ballot. These proposers prefer an older value that another node reports. So far n1 has
      proposed A in ballot 1.1, but only n1 itself has accepted it. bob wants n3 to propose B, and
      carol wants n2 to propose C. A value is chosen once two of the three nodes have accepted it in
      one ballot. Replies arrive automatically.
    explanation: >-
      A was never chosen, but it stayed on n1. After another value was chosen in a higher ballot, a
      third proposer saw both and revived A. Only the value with the highest ballot can have been
      chosen: if an older one had been, the proposer of the higher ballot would have adopted it.
  zh:
    title: "这个 Paxos 采纳了错误的值"
    goal: "让 Paxos 选定两个不同的值。"
    introduction: "提议者如果在承诺中发现已接受的值，必须采纳轮次编号最高的那个。这里的提议者却偏爱其他节点报告的较旧的值。目前 n1 已在轮次 1.1 提议了 A，但只有 n1 自己接受了它。bob 想让 n3 提议 B，carol 想让 n2 提议 C。三个节点中有两个在同一轮次接受了某个值，它就被选定。应答会自动到达。"
    explanation: "A 从未被选定，却一直留在 n1 上。另一个值在更高的轮次被选定之后，第三个提议者同时看到两者，又让 A 复活了。只有轮次编号最高的值才可能是已选定的值：如果较旧的值已被选定，更高轮次的提议者早就采纳它了。"
