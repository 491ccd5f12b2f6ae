name: zab-corrupt-record
title: "Zab: a disk damages a committed write"
about: |
  A committed write survives because any two majorities share a node, and that node
  remembers the write. But disks can corrupt what they have stored. What if the shared
  node can no longer read its log?
conclusion: >-
  A node that has lost part of its log must not vote as if it had never held that part. It
  has to recover it from the others.
source: Alagappan et al., Protocol-aware recovery for consensus-based storage (FAST 2018)
code:
  - protocols/zab/recovery.go Node.readableRecords
  - protocols/zab/election.go Node.initialVote
  - protocols/zab/election.go Node.canSupport
  - protocols/zab/repair.go Node.clearDamageIfRepaired

protocol: zab
parameters: {finalizeWait: 20ms}
cluster: {nodes: 3, tick: 500ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms}
clients: [{name: ann, at: n3}, {name: bob, at: n1}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 2300ms, client: bob, read: x}
    - {at: 2400ms, client: bob, read: x}
timeline:
  - {at: 150ms, crash: n2, keep: all}
  - on: {receive: Commit, node: n1}
    say: "n2 is down. n3 and n1, a majority, have committed x=A, and ann has been told so."
    shows: [{crash: n2}, {return: ann, outcome: ok}]
    state: {n3: {log: [A], committed: 1}, n1: {log: [A], committed: 1}}
  - {at: 250ms, crash: [n1, n3], keep: all}
  - {disk: n1, rot: 1}
  - say: "n1 and n3 crash, too, and n1's disk corrupts the record with x=A. The only readable copy is now on n3."
    shows: [{crash: n1}, {crash: n3}]
  - {at: 300ms, restart: [n1, n2]}
  - ask: "n1 and n2 restart. A checksum tells n1 that a record is damaged. The two are a majority. What should they do?"
    shows: [{restart: n1}, {restart: n2}]
    state: {n1: {log: []}, n2: {log: []}}
    choices:
      - text: "Drop the record, and elect a leader"
        why: "That leader would lack x=A, and would later make n3 truncate it. A confirmed write would be lost."
      - text: "Elect n2, whose disk is intact"
        why: "n2's log is intact but empty. With n1's vote it would erase x=A."
      - text: "Elect nobody until n3 is back"
        correct: true
        why: "The damaged record may be a committed write, so n1 cannot vouch for n2's log."
  - at: 1200ms
    say: "n2 keeps asking for votes, but n1 withholds its own. There is no leader, and the cluster serves nobody. That is the price of losing nothing."
    shows: [{receive: Notification, node: n1, from: n2, count: 2}]
    never: [{note: elected}, {send: Notification, from: n1, with: {Vote.Leader: n2}}]
    state: {n1: {role: looking}, n2: {role: looking}}
  - {at: 1250ms, restart: n3}
  - on: {note: leading, node: n3}
    say: "n3 is back. It and n2 are a majority with intact logs, and n3's is the more recent. n3 leads epoch 2, and has sent x=A to n2."
    state: {n3: {role: leader, term: 2, log: [A]}, n2: {log: [A]}}
  - on: {receive: UpToDate, node: n1}
    say: "n1 joins, and replaces its damaged log with the leader's. All three have x=A again. ZooKeeper itself usually refuses to start with such a log, and leaves the repair to an operator."
    state: {n1: {log: [A], committed: 1}, n2: {log: [A]}, n3: {log: [A]}}
until: 2500ms
swarm: {faults: [crash, partition], from: 100ms, until: 2s}

expect:
  all:
    linearizable: holds
    durability: holds
    happens: [{operation: read, value: A}, {fault: disk}, {operation: write, outcome: ok}, {note: synchronized, node: n1, count: 2}]
