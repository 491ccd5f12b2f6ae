name: two-voters
title: A leader removes itself from two voters, and no leader is ever elected again
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {two-voters: leave}}
cluster: {nodes: 2}
workload: {random: {from: 3s, rate: 5/s, mix: {write: 1}}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 2s, reconfigure: {remove: n1, min-members: 1}}
  # The first two fsyncs are those of the Barrier. The third is that of the new configuration.
  - {at: 2s, on: {fsync: any, count: 3}, crash: n2, for: 500ms}
until: 8s
liveness: {within: 4s}
expect: {all: {liveness: violated, workload: any}}
