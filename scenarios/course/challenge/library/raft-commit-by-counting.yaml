name: raft-commit-by-counting
par: 8
violate: leader-completeness
mutant: raft-commits-old-terms
scenario: |
  protocol: raft
  parameters: {prevote: off, batch: 1, pipeline: 1}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}]
  workload:
    script: [{at: 3s, client: alice, write: x, value: A}]
  timeline: [{at: 1s, fire: n1, timer: election}]
  check: {from: 2s}
  links: {kind: stream}
opening: [request.alice, crash.n1, restart.n1, timeout.n3.election, deliver.n3.n2.RequestVote, deliver.n3.n1.RequestVote, break.n1.n3, break.n2.n3]
rules:
  timeouts: 2
  timers: {election: [n1, n3]}
  automatic: [Vote, AppendReply, StaleTerm]
text:
  en:
    title: "This Raft commits old entries by counting"
    goal: "Elect a leader that lacks a committed entry."
    introduction: >-
      n1 wrote x=A at index 2 in term 1, and n3, which leads term 2, has a no-op there. Neither
      entry has reached another node. A leader may commit only an entry of its own term by counting
      copies. These leaders also commit older entries once two nodes have them. A node votes only
      for a candidate whose last entry has a higher term than its own, or the same term and at least
      the same index. Messages between two nodes arrive in order, and replies arrive automatically.
    explanation: >-
      A was on a majority, but it was still an entry of term 1. n3's last entry had term 2, so n3
      could win n2's vote, and would overwrite A. A correct leader waits until an entry of its own
      term is on a majority. From then on no candidate without that entry can win, and all entries
      before it are safe too.
    timers:
      election: "it starts an election"
  zh:
    title: "这个 Raft 靠计数提交旧条目"
    goal: "选出一个缺少已提交条目的领导者。"
    introduction: "n1 在任期 1 把 x=A 写在索引 2；任期 2 的领导者 n3 在同一位置有一个空操作。两个条目都还没有到达其他节点。领导者只能靠统计副本数来提交自己任期的条目，而这里的领导者只要两个节点拥有旧条目，就把它也提交。只有当候选人最后一个条目的任期更高，或任期相同且索引不小于自己的时，节点才投票给它。两个节点之间的消息按顺序到达，应答会自动到达。"
    explanation: "A 已在多数派节点上，但它仍是任期 1 的条目。n3 最后一个条目的任期是 2，所以 n3 能得到 n2 的选票，并会覆盖 A。正确的领导者要等自己任期的条目到达多数派节点。从那时起，没有该条目的候选人都无法当选，它之前的所有条目也就安全了。"
    timers:
      election: "它发起选举"
