# A challenge is a scenario up to the time in check.from. After that the student makes the moves.
name: stale-follower
# The number of moves in a shortest solution. If it is wrong, `quorumlab course` says what it should be.
par: 3
# The property to violate. Or write a goal as in a question, such as `reach: n2 leads`. To plant a bug from
# `quorumlab list mutants`, add `mutant: NAME`.
violate: linearizable
# `quorumlab list protocols` shows the protocols and their parameters.
scenario: |
  protocol: raft
  parameters: {prevote: off, reads: local}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n3}]
  workload:
    script: [{at: 3s, client: alice, write: x, value: A}, {at: 3s, client: bob, read: x}]
  timeline: [{at: 1s, fire: n1, timer: election}]
  check: {from: 2s}
# In a personal course, a student's ID selects the challenge as it is or one of these.
variants:
  - {set: [clients.1.at=n2], par: 3}
rules:
  # These messages arrive without a move.
  automatic: [AppendReply]
  # A student may always deliver messages and send requests. These lines would allow more:
  # crashes: 1
  # drops: 1
  # partitions: 1
  # timeouts: 1
  # timers: {election: [n2, n3]}
text:
  en:
    title: This Raft reads locally
    goal: Make bob read a stale value.
    introduction: n1 leads. Every node answers reads from its own copy. alice wants to write x=A, and bob to read x.
    explanation: A write is complete once a majority has it. A follower outside that majority still has the old value.
