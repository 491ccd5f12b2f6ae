name: own-snapshot
title: A follower rejects the entry that follows its own snapshot, and never catches up
about: Use --seed 1, which gives n1 a small TrailingLogs and the others a larger one.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true}
cluster: {nodes: 3}
clients: [{name: c1, at: n1, timeout: 5ms}, {name: c2, at: n2}]
workload:
  random:
    - {clients: c1, from: 1500ms, until: 1600ms, rate: 200/s, mix: {write: 1}}
    - {clients: c2, from: 4s, rate: 2/s, mix: {write: 1}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1530ms, partition: {isolate: n1}, for: 1s}
  - {at: 3s, lead: n2}
  # From here on, the leader needs n1 to commit.
  - {at: 3500ms, crash: n3}
until: 8s
# Liveness is undecided while a node is down, so this counts applied entries.
expect:
  all:
    workload: any
    final-reads: any
    happens: [{note: delivered, during: crash, count: 0, phrase: n1 and n2 commit nothing}]
