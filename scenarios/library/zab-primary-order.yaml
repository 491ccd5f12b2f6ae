name: zab-primary-order
title: "Why Zab is not Paxos: primary order"
about: |
  ZooKeeper's leader, the primary, computes each change from the changes before it,
  without waiting for those to commit. Here A creates a folder, and B creates a file in
  that folder. B makes no sense without A. The same faults hit Paxos first, and then Zab.
conclusion: >-
  Zab applies a primary's changes in order and without gaps. Multi-Paxos alone does not
  promise that.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), sections I and III
code:
  - protocols/paxos/accept.go Node.takeBatch
  - protocols/zab/broadcast.go Propose.handleAtLearner
  - protocols/zab/synchronization.go Node.establishEpochIfQuorum
topics:
  Zab: "Paxos may commit a leader's second change without its first. Zab's primary order forbids that."

cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms}
clients: [{name: ann, at: n3}, {name: bob, at: n3}, {name: eve, at: n2}]
workload:
  script:
    - {at: 200ms, client: ann, write: dir, value: A}
    - {at: 230ms, client: bob, write: file, value: B}
    - {at: 600ms, client: eve, read: file}
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

runs:
  paxos:
    title: "Multi-Paxos"
    protocol: paxos
    # A node tries to lead as soon as it gets a request, and does not wait for a timeout.
    parameters: {proposers: all, prevote: "off"}
    workload:
      script:
        - {at: 170ms, client: ann, write: dir, value: A}
        - {at: 230ms, client: bob, write: file, value: B}
        - {at: 400ms, client: eve, write: other, value: C}
        - {at: 600ms, client: eve, read: file}
    timeline:
      - {on: {send: Accept, count: 2}, partition: {cut: [n3 -> n1, n3 -> n2]}}
      - on: {lose: Accept, count: 2}
        say: "The leader, n3, has proposed A for slot 1. Its links fail for a moment, and both Accept messages are lost."
        state: {n3: {log: [A]}, n1: {log: []}, n2: {log: []}}
      - {at: 220ms, heal: all}
      - on: {send: Accepted, count: 2}
        say: "n3 proposes B for slot 2, and n1 and n2 accept it. In Paxos each slot is decided on its own, so the gap does not bother them."
        state: {n3: {log: [A, B]}, n1: {log: [B]}, n2: {log: [B]}}
      - {crash: n3, keep: all}
      - on: {send: Prepare, from: n2}
        ask: "n3 has crashed. n2 takes over, to propose an unrelated change, C. Which of A and B will n1 and n2 apply?"
        shows: [{crash: n3}]
        choices:
          - text: "A, then B"
            why: "Only n3 has A, and n3 is down."
          - text: "Neither"
            why: "A majority has accepted B, so B is chosen for good."
          - text: "Only B"
            correct: true
            why: "n2 must keep B in slot 2, and may put anything in slot 1."
      - on: {note: delivered, node: n1, slot: 3}
        shows: [{note: delivered, value: B, count: 2}]
        never: [{note: delivered, value: A}]
        say: "n2 has filled slot 1 with a no-op, which does nothing. Both nodes apply B without A: a file in a folder that does not exist. Paxos kept its promise, one value for each slot, but a primary needs more."
        state: {n1: {log: [no-op, B, C]}, n2: {log: [no-op, B, C]}}
  zab:
    title: "Zab"
    protocol: zab
    parameters: {finalizeWait: 20ms}
    timeline:
      - {at: 190ms, partition: {cut: [n3 -> n1, n3 -> n2]}}
      - on: {send: Propose, from: n3}
        say: "Now Zab. n3 proposes A as 1:1 while its links are down for a moment."
        state: {n3: {role: leader, log: [A]}}
      - {at: 220ms, heal: all}
      - on: {receive: Propose, with: {Transaction: "1:2"}, count: 2}
        say: "B, as 1:2, cannot overtake A: TCP sends A again first, and a follower logs proposals only in zxid order. A Zab log may be short, but it never has a gap."
        state: {n1: {log: [A, B]}, n2: {log: [A, B]}}
      - {crash: n3, keep: all}
      - on: {receive: UpToDate, node: n1}
        say: "n3 has crashed. The new leader, n2, takes over one whole log, not single slots, and commits it before it proposes anything of its own. Both nodes apply A, then B."
        shows: [{crash: n3}]
        state: {n2: {role: leader, log: [A, B], committed: 2}, n1: {log: [A, B], committed: 2}}
      - say: "This is primary order: a primary's changes are applied in the order proposed, without gaps, and never after those of a later primary. A crash may leave nothing, A, or A and B, but never B alone."
        explains: true

expect:
  all:
    linearizable: holds
    happens: [{fault: crash}, {note: leading, node: n2}]
