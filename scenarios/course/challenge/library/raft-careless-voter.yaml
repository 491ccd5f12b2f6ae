name: raft-careless-voter
par: 6
violate: leader-completeness
mutant: raft-votes-for-any-log
scenario: |
  protocol: raft
  parameters: {prevote: off}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}]
  workload:
    script: [{at: 3s, client: alice, write: x, value: A}]
  timeline: [{at: 1s, fire: n1, timer: election}]
  check: {from: 2s}
  links: {kind: stream}
rules:
  timeouts: 1
  timers: {election: [n2, n3]}
text:
  en:
    title: "This Raft votes for any log"
    goal: "Elect a leader that lacks a committed entry."
    introduction: >-
      n1 leads term 1. An entry is committed once the leader knows that two of the three nodes have
      it. A node must refuse its vote to a candidate whose log is less up to date than its own.
      These nodes do not compare logs. alice wants to write x=A. Messages between two nodes arrive
      in order.
    explanation: >-
      A was committed on two nodes, and the third became leader without it. It would now overwrite
      A. Every majority of voters includes a node that has each committed entry. In correct Raft
      that node refuses a candidate that is behind, so a new leader always has all committed
      entries.
    timers:
      election: "it starts an election"
  zh:
    title: "这个 Raft 给任何日志投票"
    goal: "选出一个缺少已提交条目的领导者。"
    introduction: "n1 是任期 1 的领导者。领导者得知三个节点中有两个拥有某个条目时，该条目即被提交。如果候选人的日志不如自己的新，节点必须拒绝投票，而这里的节点不比较日志。alice 想写入 x=A。两个节点之间的消息按顺序到达。"
    explanation: "A 已在两个节点上提交，第三个节点却在没有 A 的情况下当选，接下来它会覆盖 A。对每个已提交的条目，任何多数派投票者中都有一个节点拥有它。在正确的 Raft 中，这个节点会拒绝落后的候选人，所以新领导者总是拥有全部已提交的条目。"
    timers:
      election: "它发起选举"
