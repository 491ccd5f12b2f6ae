name: 2pc-commit
title: "Two-phase commit: a transfer between two databases"
about: |
  kim's account is on n2, and zoe's is on n3; each holds 100. A transfer must change both
  accounts or neither, even if a node crashes halfway. Two-phase commit (2PC) achieves
  that: first everybody votes, and then one node decides.
conclusion: >-
  Two-phase commit first collects every participant's promise, and then announces one
  decision.
source: Gray, Notes on Data Base Operating Systems (1978), section 5.8.3.3
code:
  - protocols/commit/twopc/participant.go Node.onPrepare
  - protocols/commit/twopc/coordinator.go Node.decide
  - protocols/commit/twopc/participant.go Node.onDecide
  - protocols/commit/twopc/coordinator.go Node.onAck
topics:
  XA: "XA, today Seata's XA mode: as long as nothing fails, a transfer that spans databases costs milliseconds."
  2PC: "All participants vote YES, the coordinator logs its decision, and all commit."

protocol: twopc
# n2 owns the keys from h, and n3 those from p.
parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}]
workload:
  script: [{at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}]
timeline:
  - on: {send: Prepare, count: 2}
    say: "The teller asks n1 to move 30 from kim to zoe. n1 becomes the coordinator; n2 and n3 are the participants. Phase 1: n1 sends each a Prepare with its part of the transfer."
    shows: [{invoke: teller}]
  - on: {send: Vote, with: {Vote: "yes"}, count: 2}
    say: "Each participant locks its account, writes the change to disk as \"prepared\", and sends Vote YES. That is a promise: I can commit, even after a crash, and I will do as you decide."
    shows: [{fsync: n2}, {fsync: n3}]
    state: {n2: {log: [prepared], facts: {locks: kim}}, n3: {log: [prepared], facts: {locks: zoe}}}
  - ask: "Both votes are on their way. From which moment is the transfer certain to commit, whichever node crashes and restarts?"
    choices:
      - text: "Now: both have voted YES"
        why: "If n1 crashed now, it would find no decision on its disk, and abort."
      - text: "When n1 has its decision on disk"
        correct: true
        why: "After any crash n1 finds that record, and repeats it until both have obeyed."
      - text: "When both participants have received the decision"
        why: "It is certain earlier. A participant that misses the decision stays prepared, and asks for it."
  - on: {send: Decide, with: {Decision: commit}, count: 2}
    say: "All votes are YES, so n1 writes \"commit\" to its disk. This is the commit point. Phase 2: n1 answers the teller, and sends both participants Decide COMMIT."
    shows: [{receive: Vote, count: 2}, {fsync: n1}]
    state: {n1: {log: [commit]}, n2: {log: [prepared]}, n3: {log: [prepared]}}
  - on: {send: Ack, count: 2}
    say: "Each participant applies its change, releases its lock, logs \"commit\" and answers Ack. kim now has 70, and zoe 130."
    shows: [{return: teller, outcome: ok}]
    state: {n2: {log: [prepared, commit], data: {kim: 70}}, n3: {log: [prepared, commit], data: {zoe: 130}}}
  - on: {receive: Ack, count: 2}
    say: "With both Acks, n1 knows that nobody will ask again. It logs \"end\" and forgets the transfer. The cost: two round trips, with the accounts locked from vote to decision."
    state: {n1: {log: [commit, end]}}
until: 1s
swarm: {faults: [crash, partition], from: 50ms, until: 500ms, every: [20ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: transfer, outcome: ok}
      - {note: decided, text: commit, count: 3}
