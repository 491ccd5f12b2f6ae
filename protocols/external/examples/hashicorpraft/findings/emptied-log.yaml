name: emptied-log
title: A follower deletes entries beyond a snapshot, and panics when they are committed
about: Use --seed 9, which gives n1 a small TrailingLogs and a large MaxAppendEntries.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {store: monotonic}}
cluster: {nodes: 3}
clients: [{name: c1, at: n1, timeout: 2ms}]
workload:
  random: {from: 1500ms, until: 1560ms, rate: 350/s, mix: {write: 1}}
  script: [{at: 1590ms, client: c1, write: x, value: "1"}]
timeline:
  - {at: 1s, lead: n1}
  # n3 receives nearly all entries in one request, and its reply comes too late.
  - {at: 1500ms, disk: n3, slow: 100ms, for: 200ms}
  - {at: 1650ms, hold: {one-way: {from: n3, to: n1}}, for: 1s}
  # The last write is not yet committed when n1 takes a snapshot.
  - {at: 1580ms, disk: n2, slow: 300ms, for: 50ms}
  - {at: 3200ms, lead: n2}
until: 4s
expect: {all: {well-behaved: violated, workload: any}}
