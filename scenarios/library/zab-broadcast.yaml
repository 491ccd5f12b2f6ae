name: zab-broadcast
title: "Zab: one write is broadcast"
about: |
  ZooKeeper keeps the same data on several nodes. Its protocol, Zab, lets one node put all
  writes in order, and has every node apply them in that order. Follow one write from the
  client to all three nodes.
conclusion: >-
  The leader commits a write once a majority has logged it, so some voter of every later
  leader has it.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV, phase 3
code:
  - protocols/zab/broadcast.go Node.broadcast
  - protocols/zab/broadcast.go Propose.handleAtLearner
  - protocols/zab/broadcast.go Node.commit
  - protocols/zab/broadcast.go Node.deliver
topics:
  Zab: "The leader proposes a write, a majority logs it, and the leader commits it."

protocol: zab
parameters: {finalizeWait: 20ms}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 50ms}
clients: [{name: ann, at: n3}, {name: bob, at: n1}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 500ms, client: bob, read: x}
    - {at: 700ms, client: bob, read: x}
timeline:
  - {at: 150ms, links: {delay: 60ms}, between: [n3 -> n1]}
  - on: {invoke: ann}
    say: "n3 is the leader; n1 and n2 are its followers. A leader's period of office is an epoch, and this is epoch 1. The client ann asks n3 to write x=A."
    state: {n3: {role: leader, term: 1, log: []}, n1: {role: follower}, n2: {role: follower}}
  - on: {send: Propose, from: n3}
    say: "n3 gives the write a number, its zxid: 1:1 means epoch 1, first write. It appends the write to its log, and sends both followers a PROPOSAL that carries the zxid and x=A."
    shows: [{send: Propose, count: 2, with: {Transaction: "1:1"}}]
    state: {n3: {log: [A], committed: 0}}
  - on: {send: Ack, from: n2, with: {Zxid: "1:1"}}
    say: "n2 writes the proposal to its log on disk, and only then answers ACK 1:1. It does not apply the write yet. The link to n1 is slow: n1 has received nothing so far."
    shows: [{fsync: n2}]
    state: {n2: {log: [A], committed: 0}, n1: {log: []}}
  - ask: "n3 has x=A on its own disk, too. What does it do when n2's ACK arrives?"
    shows: [{fsync: n3}]
    choices:
      - text: "It waits for n1's ACK"
        why: "Two-phase commit waits for everybody. Zab does not, or one slow node would stop all writes."
      - text: "It commits the write and answers ann"
        correct: true
        why: "n3 and n2 are two of three nodes: a majority, also called a quorum."
      - text: "It sends COMMIT, and answers ann once that is acknowledged"
        why: "Nobody acknowledges COMMIT. The write is safe as soon as a majority has it on disk."
  - on: {send: Commit, from: n3}
    say: "A majority has 1:1 on disk, so n3 commits it: the write is final. n3 applies it, answers ann, and sends COMMIT 1:1, which carries the zxid but no data."
    shows: [{receive: Ack, from: n2}, {note: delivered, node: n3}]
    never: [{receive: Ack, from: n1}]
    state: {n3: {committed: 1}, n1: {log: []}}
  - on: {receive: Commit, node: n2}
    say: "ann has her answer. n2 receives COMMIT 1:1 and applies the write. The Zab paper calls that delivering it."
    shows: [{return: ann, outcome: ok}]
    state: {n2: {log: [A], committed: 1}}
  - on: {receive: Commit, node: n1}
    say: "At last n1 has received the PROPOSAL and then the COMMIT. Zab uses TCP, so they arrive in the order in which they were sent. All three logs are equal."
    shows: [{receive: Propose, node: n1}]
    state: {n1: {log: [A], committed: 1}, n2: {log: [A]}, n3: {log: [A]}}
  - say: "Why is a majority enough? A new leader needs a majority too, and any two majorities share a node. So at least one of its voters has x=A."
    explains: true
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, outcome: ok}
      - {note: delivered, count: 3}
      - {operation: read, client: bob, value: A}
