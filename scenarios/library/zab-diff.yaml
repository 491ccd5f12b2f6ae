name: zab-diff
title: "Zab synchronization 1: a follower restarts"
about: |
  Before a node may follow a leader, its log must equal the leader's. The leader has three
  ways to achieve that: DIFF, TRUNC and SNAP. It chooses by a single number, the last zxid
  in the follower's log. This is the first of three cases.
conclusion: >-
  A follower that is only a little behind gets just the writes that it has missed.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV, phase 2; Apache ZooKeeper, LearnerHandler.syncFollower
code:
  - protocols/zab/synchronization.go Node.synchronize
  - protocols/zab/synchronization.go Diff.handleAtLearner
  - protocols/zab/synchronization.go NewLeader.handleAtLearner
  - protocols/zab/synchronization.go UpToDate.handleAtLearner

protocol: zab
parameters: {finalizeWait: 20ms}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 50ms}
clients: [{name: ann, at: n3}, {name: bob, at: n1}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 300ms, client: ann, write: x, value: B}
    - {at: 400ms, client: ann, write: x, value: C}
    - {at: 700ms, client: bob, read: x}
timeline:
  - on: {receive: Commit, count: 2}
    say: "n3 leads epoch 1. All three nodes have x=A, with the zxid 1:1."
    state: {n3: {role: leader, term: 1, log: [A]}, n1: {log: [A]}, n2: {log: [A]}}
  - {at: 250ms, crash: n1, keep: all}
  - on: {receive: Commit, node: n2, with: {Zxid: "1:3"}}
    say: "n1 has crashed. n3 and n2, a majority, have committed x=B as 1:2 and x=C as 1:3 without it."
    shows: [{crash: n1}]
    state: {n3: {log: [A, B, C], committed: 3}, n2: {log: [A, B, C], committed: 3}}
  - {at: 500ms, restart: n1}
  - on: {send: AckEpoch, from: n1, with: {LastZxid: "1:1"}}
    say: "n1 restarts, learns that n3 leads, and joins it. Its ACKEPOCH tells n3 the last zxid in its log: 1:1."
    shows: [{restart: n1}]
    state: {n1: {role: follower, log: [A]}}
  - ask: "Which writes does n3 send to n1?"
    choices:
      - text: "All three, since it has not seen n1's log"
        why: "It need not see it. Two logs that contain the same zxid are equal up to that zxid."
      - text: "Only x=C, which overwrites x=B anyway"
        why: "Zab does not look inside writes, and a log may have no gaps."
      - text: "x=B and x=C"
        correct: true
        why: "1:1 is in n3's log, so n1's log is a prefix of n3's. Only the rest is missing."
  - on: {send: Diff, to: n1, with: {Zxid: "1:1"}}
    say: "The follower's last zxid is in the leader's log, so the leader chooses DIFF. DIFF carries that zxid, 1:1, and means \"keep your log\". One PROPOSAL follows for each missing write, 1:2 and 1:3, and then NEWLEADER."
    shows: [{send: Propose, to: n1, count: 2}, {send: NewLeader, to: n1}]
    never: [{send: Propose, to: n1, with: {Transaction: "1:1"}}]
  - on: {send: AckNewLeader, from: n1}
    say: "NEWLEADER carries the leader's epoch and means \"that was my whole log\". n1 acknowledges it only when all of that log is on its disk, because the leader will count on this copy."
    shows: [{receive: NewLeader, node: n1}, {fsync: n1}]
    state: {n1: {log: [A, B, C], committed: 0}}
  - on: {receive: UpToDate, node: n1, with: {Committed: "1:3"}}
    say: "n3 has answered UPTODATE, which carries the last committed zxid, 1:3. n1 applies the writes in order, and may serve clients again."
    state: {n1: {log: [A, B, C], committed: 3}}
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, outcome: ok, count: 3}
      - {note: synchronized, node: n1, text: DIFF, count: 2}
      - {operation: read, client: bob, value: C}
