name: quorum-fallback
title: "Choosing availability: sloppy quorums"
about: |
  Amazon's Dynamo was built so that a shopping cart always accepts writes. Of five nodes,
  n1, n2 and n3 own the key x, and a write needs two copies. If an owner does not answer,
  another node may stand in for it. This is a sloppy quorum.
conclusion: >-
  Sloppy quorums keep both sides of a partition writable. The price is conflicting
  versions that a reader must reconcile.
source: "DeCandia et al., Dynamo (2007), sections 4.4 to 4.6; Pritchett, BASE: An Acid Alternative (2008)"
code:
  - protocols/quorumstore/replica.go Node.sendHints
  - protocols/quorumstore/coordinator.go Node.hasWriteQuorum
  - protocols/quorumstore/replica.go Node.onHandoffTimer
  - protocols/quorumstore/version.go mergeVersions
topics:
  AP without C: "Dynamo: both sides accept writes, and once healed a reader is shown both."
  BASE, eventual consistency: "When the partition is healed, the replicas exchange their writes and converge."

level: values
protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, sloppy: on, conflicts: siblings, writeback: off, handoff_after: 1, handoff_every: 2, sync_every: 0}
cluster: {nodes: 5, tick: 1s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: ann, at: n1, side: left, timeout: 5s}
  - {name: bob, at: n3, side: right, timeout: 5s}
initial: {x: empty}
workload:
  script:
    - {at: 1s, client: bob, write: x, value: tea}
    - {at: 4s, client: ann, read: x}
    - {at: 4200ms, client: ann, write: x, value: milk}
    - {at: 10s, client: ann, read: x}
timeline:
  - {at: 500ms, partition: [[n1, n2], [n3, n4, n5]]}
  - on: {invoke: bob}
    ask: "A partition separates n1 and n2 from the rest. bob writes x=tea at n3, the only owner on his side. Can the write succeed?"
    choices:
      - text: "No"
        why: "A strict quorum would need two owners. A sloppy one does not."
      - text: "Yes"
        correct: true
        why: "n4 or n5 can keep the second copy."
  - on: {return: bob, outcome: ok}
    say: "n1 and n2 stay silent, so n3 turns to n4 and n5. They store tea with a hint that names the owner for whom it is meant. bob is told ok."
    shows: [{note: hint-stored, node: n4}, {note: hint-stored, node: n5}]
  - on: {return: ann, value: empty}
    say: "ann reads from the quorum n1 and n2, and gets \"empty\". Sloppy quorums need not overlap, so she misses bob's completed write."
  - on: {return: ann, operation: write, outcome: ok}
    ask: "ann writes milk, and is told ok, too. Dynamo records which earlier writes each write has seen. What will she read after the partition?"
    state: {n1: {data: {x: milk}}, n3: {data: {x: tea}}}
    choices:
      - text: "milk, the later write"
        why: "It has not seen tea, so it must not replace it."
      - text: "tea, which has more copies"
        why: "That would lose a confirmed write."
      - text: "Both"
        correct: true
        why: "Neither write has seen the other: they are concurrent."
  - {at: 4500ms, heal: all}
  - on: {note: hint-delivered, count: 2}
    say: "The partition is healed, and n4 and n5 have passed tea on to its owners. This is called hinted handoff."
  - on: {return: ann, operation: read, outcome: ok}
    say: "ann gets both values. Her application must merge them, for example into a cart with milk and tea."
    shows: [{note: siblings-read}]
  - say: "This style is called BASE: basically available, soft state, eventually consistent. The protocols of the next chapters make the opposite choice. They wait rather than let copies disagree."
    explains: true
until: 11s
# A write has two phases, and each waits about a tick for the owners.
deadline: 3s
# A node turns to a stand-in only when a timer has fired.
check: {operations: 2, timers: 1, idle: 0, cuts: 0}

expect:
  all:
    linearizable: violated
    availability: {left: 100%, right: 100%}
    happens: [{lost: 0}]
