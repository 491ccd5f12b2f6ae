name: zab-trunc
title: "Zab synchronization 2: a crashed leader returns"
about: |
  The leader crashes between proposing a write and committing it. The others elect a new
  leader and go on. When the old leader returns, its log and the new leader's each hold a
  write that the other lacks.
conclusion: >-
  A write that the new leader lacks is removed. A client that got no answer cannot know
  whether its write took effect.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV, phase 2; Apache ZooKeeper, LearnerHandler.syncFollower
code:
  - protocols/zab/synchronization.go Node.synchronize
  - protocols/zab/synchronization.go Trunc.handleAtLearner
  - protocols/zab/synchronization.go Node.sendHistory
topics:
  Zab: "A write that only the crashed leader had is truncated. No client was told that it was done."

protocol: zab
parameters: {finalizeWait: 20ms}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 50ms}
clients: [{name: ann, at: n3}, {name: bob, at: n2}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 300ms, client: ann, write: x, value: B}
    - {at: 550ms, client: bob, write: x, value: C}
    - {at: 800ms, client: ann, read: x}
timeline:
  - {at: 290ms, partition: {isolate: n3}}
  - on: {send: Propose, from: n3, with: {Transaction: "1:2"}}
    say: "All nodes have committed x=A as 1:1. The leader, n3, logs ann's x=B as 1:2 and proposes it. But n3's links have just failed."
    state: {n3: {role: leader, log: [A, B], committed: 1}, n1: {committed: 1}, n2: {committed: 1}}
  - {at: 315ms, crash: n3, keep: all}
  - on: {return: ann, outcome: info}
    say: "n3 crashes before it can commit. x=B is on its disk and nowhere else. ann's request ends without an answer."
    shows: [{fsync: n3}, {crash: n3}]
    never: [{note: delivered}]
    state: {n1: {log: [A]}, n2: {log: [A]}}
  - on: {receive: Commit, node: n1, with: {Zxid: "2:1"}}
    say: "n1 and n2 have elected n2 for epoch 2, and committed bob's x=C as 2:1. They have never heard of x=B."
    shows: [{return: bob, outcome: ok}]
    state: {n2: {role: leader, term: 2, log: [A, C], committed: 2}, n1: {log: [A, C], committed: 2}}
  - {at: 650ms, heal: all}
  - {at: 650ms, restart: n3}
  - on: {send: AckEpoch, from: n3, with: {LastZxid: "1:2"}}
    ask: "n3 is back as a follower. Its ACKEPOCH reports its last zxid, 1:2. What will its log hold after synchronization?"
    state: {n3: {role: follower, log: [A, B]}}
    choices:
      - text: "A, B, C"
        why: "The others have applied C directly after A. It is too late to put B between them."
      - text: "A, C"
        correct: true
        why: "The leader's log is the standard. What it lacks must go."
      - text: "A, C, B"
        why: "Nobody proposes B again. A write keeps its zxid, and 1:2 cannot follow 2:1."
  - on: {send: Trunc, to: n3, with: {Zxid: "1:1"}}
    say: "The follower's last zxid, 1:2, is not in the leader's log, which goes from 1:1 straight to 2:1. So the leader chooses TRUNC. TRUNC carries the last zxid that both logs share, 1:1, and means \"delete everything after it\"."
    state: {n2: {log: [A, C]}}
  - on: {truncate: n3}
    say: "n3 truncates its log after 1:1, and x=B is gone. As after DIFF, the missing writes follow: a PROPOSAL with 2:1, and then NEWLEADER."
    shows: [{receive: Trunc, node: n3}]
    state: {n3: {log: [A]}}
  - say: "Truncating is safe. A committed write is on a majority, and the leader's log was the most recent of a majority. Two majorities overlap, so the leader has every committed write. It lacks x=B, so x=B was never committed or confirmed to ann."
    explains: true
  - on: {receive: UpToDate, node: n3}
    say: "All logs are equal again. Had x=B reached n1 or n2 before the crash, that node would have won the election and committed it. So a write without an answer may or may not take effect."
    shows: [{receive: Propose, node: n3, with: {Transaction: "2:1"}}, {receive: NewLeader, node: n3}]
    state: {n3: {log: [A, C], committed: 2}, n1: {log: [A, C]}, n2: {log: [A, C]}}
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, value: B, outcome: info}
      - {note: synchronized, node: n3, text: TRUNC+DIFF}
      - {operation: read, value: C}
