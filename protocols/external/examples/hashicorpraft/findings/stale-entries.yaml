name: stale-entries
title: A leader replicates uncommitted entries that it kept below a snapshot
about: Use --seed 5, which gives n1 a large TrailingLogs and a small MaxAppendEntries.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {store: gaps}}
cluster: {nodes: 4, members: [n1, n2, n3]}
clients: [{name: c1, at: n1, timeout: 10ms}, {name: c2, at: n2}]
workload:
  random:
    - {clients: c1, from: 1500ms, until: 1600ms, rate: 60/s, mix: {write: 1}}
    - {clients: c2, from: 2500ms, until: 3s, rate: 100/s, mix: {write: 1}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1500ms, partition: {isolate: n1}, for: 2s}
  - {at: 5s, lead: n1}
  - {at: 5500ms, reconfigure: {add: n4}}
until: 6s
expect: {all: {prefix: violated}}
