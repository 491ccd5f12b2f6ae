name: snapshot-folder
title: A power failure empties a snapshot's folder after the log has been compacted
about: Use --seed 3. With some seeds the log is still complete at the power failure.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {snapshots: plain}}
cluster: {nodes: 1}
workload: {random: {from: 700ms, rate: 60/s}}
timeline:
  - {at: 2s, crash: n1, power: true, keep: none, for: 100ms}
until: 3s
expect: {all: {well-behaved: violated}}
