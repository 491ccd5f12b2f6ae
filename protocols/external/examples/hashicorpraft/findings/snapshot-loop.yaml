name: snapshot-loop
title: A follower installs the same snapshot endlessly
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {store: gaps}}
cluster: {nodes: 3}
clients: [{name: c1, at: n1, timeout: 2ms}, {name: c2, at: n2}]
workload:
  random:
    - {clients: c1, from: 1500ms, until: 1600ms, rate: 300/s, mix: {write: 1}}
    - {clients: c2, from: 2500ms, until: 2700ms, rate: 90/s, mix: {write: 1}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1500ms, partition: {isolate: n1}, for: 2s}
until: 8s
expect:
  all:
    happens: [{note: restored, node: n1, count: ">= 20", phrase: n1 installs the snapshot again and again}]
