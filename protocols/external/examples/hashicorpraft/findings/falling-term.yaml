name: falling-term
title: A node handles messages of two terms at once, and stores the lower term last
about: Use --seed 5. The order in which n3 handles the messages depends on the seed.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {heartbeats: fast-path}}
cluster: {nodes: 3}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1500ms, pause: n3, for: 250ms}
  - {at: 1520ms, lead: n2}
  - {at: 1620ms, lead: n1}
until: 2s
expect: {all: {well-behaved: violated, workload: any}}
