name: old-reply
title: VerifyLeader counts a reply that was sent before it was called
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {reads: verify}}
cluster: {nodes: 3}
clients: [{name: c1, at: n1}, {name: c2, at: n2}]
workload:
  script:
    - {at: 1500ms, client: c1, write: x, value: "1"}
    - {at: 1600ms, client: c1, read: x}
    - {at: 2040ms, client: c2, write: x, value: "2"}
    - {at: 2070ms, client: c1, read: x}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1900ms, hold: {one-way: {from: n3, to: n1}}, for: 180ms}
  - {at: 2s, hold: {one-way: {from: n2, to: n1}}, for: 200ms}
  - {at: 2s, lead: n2}
until: 3s
expect: {all: {linearizable: violated}}
