name: raft-forgotten-vote
par: 8
violate: election-safety
mutant: raft-vote-not-persisted
scenario: |
  protocol: raft
  parameters: {prevote: off}
  cluster: {tick: 1m}
  check: {from: 1s}
rules:
  crashes: 1
  drops: 5
  timeouts: 2
  timers: {election: [n1, n3]}
  withheld: [AppendEntries]
  crashable: [n2]
text:
  en:
    title: "This Raft forgets its vote"
    goal: "Elect two leaders in the same term."
    introduction: >-
      There is no leader yet. A node that times out starts a new term, votes for itself and sends
      RequestVote. It becomes leader with two of the three votes. A node may vote only once in a
      term. These nodes write the term to disk, but not their vote.
    explanation: >-
      n2 voted, restarted, and voted again in the same term. Two majorities always share a node, so
      one vote for each node and term means at most one leader in a term. That holds only if the
      vote is on disk before it is sent.
    timers:
      election: "it starts an election"
  zh:
    title: "这个 Raft 会忘记投票"
    goal: "在同一个任期选出两个领导者。"
    introduction: "现在还没有领导者。节点超时后会进入新的任期，投票给自己，并发出 RequestVote；得到三票中的两票就成为领导者。每个节点在一个任期只能投一次票。这里的节点把任期写入磁盘，却不写入投给了谁。"
    explanation: "n2 投了票，重启之后又在同一任期投了一次。两个多数派总有共同的节点，所以每个节点每个任期只投一票，就保证了每个任期至多一个领导者。前提是投票在发出之前已经写入磁盘。"
    timers:
      election: "它发起选举"
