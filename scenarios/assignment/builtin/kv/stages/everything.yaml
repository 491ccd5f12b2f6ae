name: everything
title: Five nodes under all of these faults together
protocol: {program: node.wasm, disk: true, majority: true, no-services: true, log: true}
cluster: {nodes: 5, disk: {latency: {uniform: [500us, 3ms]}}}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{count: 10, timeout: 400ms}]
workload:
  random:
    - {from: 1s, until: 10s, rate: 2/s, keys: 2, mix: {read: 3, write: 2, cas: 1}}
    - {from: 10s, rate: 2/s, keys: 1, mix: {read: 1, write: 1}}
swarm: {faults: [crash, partition, links, hold, pause], from: 1s, until: 10s, every: [100ms, 1s], last: [200ms, 2s], down: 5, fixed-timing: true}
until: 17s
liveness: {within: 5s}
expect:
  all: {linearizable: holds, liveness: holds}
