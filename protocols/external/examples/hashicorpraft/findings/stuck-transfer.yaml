name: stuck-transfer
title: A leader refuses all writes, because an earlier leadership transfer never ends
about: Two transfers to the paused n3 wait for the same goroutine. n1 then loses its leadership, and gets it back.
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true}
cluster: {nodes: 3}
clients: [{name: a, at: n1, timeout: 200ms}]
workload:
  random: {from: 1s, until: 9s, rate: 10/s, keys: 1, mix: {write: 1}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1500ms, pause: n3, for: 2s}
  - {at: 1800ms, lead: n3}
  - {at: 2300ms, lead: n3}
  - {at: 2350ms, partition: {isolate: n1}, for: 1500ms}
  - {at: 5s, lead: n1}
until: 9s
liveness: {within: 3s}
expect: {all: {liveness: violated, workload: any}}
