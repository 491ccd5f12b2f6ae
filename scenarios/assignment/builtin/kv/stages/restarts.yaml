name: restarts
title: Acknowledged writes survive crashes and power failures, even of all nodes at once
protocol: {program: node.wasm, disk: true, majority: true, no-services: true, log: true}
cluster: {nodes: 3, disk: {latency: {uniform: [500us, 3ms]}}}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{count: 6, timeout: 500ms}]
workload:
  random:
    - {from: 1s, until: 11s, rate: 4/s, keys: 4, mix: {read: 3, write: 2}}
    - {from: 11s, rate: 2/s, keys: 1, mix: {read: 1, write: 1}}
# Each seed plays this timeline once, and random faults once.
timeline:
  - {at: 3s, crash: all, power: true, keep: none, for: 200ms}
  - {at: 6s, crash: all, power: true, torn: true, for: 200ms}
  - {at: 9s, crash: all, for: 200ms}
swarm: {faults: [crash], from: 1s, until: 10s, every: [200ms, 1500ms], last: [50ms, 1s], down: 3, fixed-timing: true}
until: 17s
liveness: {within: 5s}
expect:
  all: {linearizable: holds, liveness: holds}
