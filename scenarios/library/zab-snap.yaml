name: zab-snap
title: "Zab synchronization 3: a follower is far behind"
about: |
  A log cannot grow for ever. From time to time a node saves a snapshot, a copy of its
  data, and drops old log entries. ZooKeeper keeps hundreds of recent entries; here a node
  keeps only one.
conclusion: >-
  A follower that is behind the start of the leader's log gets a snapshot instead of
  single writes.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV, phase 2; Apache ZooKeeper, LearnerHandler.syncFollower
code:
  - protocols/zab/history.go Node.trimHistory
  - protocols/zab/synchronization.go Node.synchronize
  - protocols/zab/synchronization.go Node.sendSnapshot
  - protocols/zab/history.go Node.installSnapshot

protocol: zab
parameters: {finalizeWait: 20ms, snapCount: 4, commitLogCount: 1}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 50ms}
clients: [{name: ann, at: n3}, {name: bob, at: n1}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 300ms, client: ann, write: x, value: B}
    - {at: 350ms, client: ann, write: y, value: C}
    - {at: 400ms, client: ann, write: x, value: D}
    - {at: 700ms, client: ann, write: y, value: E}
    - {at: 800ms, client: bob, read: x}
timeline:
  - {at: 250ms, crash: n1, keep: all}
  - say: "n3 leads. All three nodes have logged x=A as 1:1, and now n1 crashes."
    shows: [{send: Ack, from: n1, with: {Zxid: "1:1"}}]
    state: {n3: {role: leader, log: [A]}, n2: {log: [A]}}
  - on: {receive: Commit, node: n2, with: {Zxid: "1:4"}}
    say: "n3 and n2 have committed x=B, y=C and x=D, as 1:2 to 1:4. They have also dropped the old entries: a snapshot now stands for everything up to 1:3."
    shows: [{return: ann, outcome: ok, count: 3}]
    state: {n3: {log: [snapshot, D]}, n2: {log: [snapshot, D]}}
  - {at: 500ms, restart: n1}
  - on: {send: AckEpoch, from: n1, with: {LastZxid: "1:1"}}
    ask: "n1 is back, and its ACKEPOCH reports its last zxid, 1:1. What does n3 send it?"
    state: {n1: {log: [A]}}
    choices:
      - text: "The current data: x=D and y=C"
        correct: true
        why: "The entries that n1 needs are gone, but their result is not."
      - text: "The missing writes: x=B, y=C and x=D"
        why: "That would be DIFF, but n3 has dropped 1:2 and 1:3 from its log."
      - text: "What is left of its log: x=D"
        why: "Then n1 would never learn of y=C."
  - on: {send: Snap, to: n1, with: {Zxid: "1:4"}}
    say: "The follower's last zxid, 1:1, is older than the start of the leader's log, so the leader chooses SNAP. SNAP carries a snapshot of all the data, x=D and y=C, and the last zxid that it includes, 1:4. The data travels as SnapPart."
    shows: [{send: SnapPart, to: n1}]
    never: [{send: Propose, to: n1}]
  - on: {receive: SnapPart, node: n1}
    say: "n1 discards its own data and log, and installs the snapshot. Nothing committed is lost, because the leader has every committed write."
    shows: [{note: restored, node: n1}]
    state: {n1: {log: [snapshot], data: {x: D, y: C}}}
  - on: {receive: Commit, node: n1, with: {Zxid: "1:5"}}
    say: "NEWLEADER, its ACK and UPTODATE have ended the synchronization, as always. n1 is an ordinary follower again: it has logged and committed the next write, y=E."
    shows: [{receive: NewLeader, node: n1}, {send: AckNewLeader, from: n1}, {receive: UpToDate, node: n1}]
    state: {n1: {role: follower, log: [snapshot, E]}}
  - say: "The whole rule depends on the follower's last zxid. Older than the start of the leader's log: SNAP. Otherwise, in the leader's log: DIFF. Not in it: TRUNC."
    explains: true
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, outcome: ok, count: 5}
      - {note: synchronized, node: n1, text: SNAP}
      - {operation: read, client: bob, value: D}
