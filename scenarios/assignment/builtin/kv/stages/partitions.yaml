name: partitions
title: No stale read and no repeated write on a network that splits, loses and duplicates
protocol: {program: node.wasm, disk: true, majority: true, no-services: true, log: true}
cluster: {nodes: 3}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{count: 9, timeout: 400ms}]
workload:
  random:
    - {from: 1s, until: 10s, rate: 3/s, keys: 2, mix: {read: 3, write: 2, cas: 1}}
    - {from: 10s, rate: 1/s, keys: 1, mix: {read: 1, write: 1}}
# Each seed plays this timeline once, and random faults once.
timeline:
  # The copy of a request may arrive after its client's next one.
  - {at: 1500ms, links: {duplicate: 50%, reorder: {chance: 30%, delay: {uniform: [10ms, 900ms]}}}, for: 2s}
  - {at: 3500ms, partition: {isolate: n1}, for: 2s}
  - {at: 5500ms, partition: {isolate: n2}, for: 2s}
  - {at: 7500ms, partition: {isolate: n3}, for: 2s}
  # This one lasts, so that no store can wait for the end of each partition.
  - {at: 9900ms, partition: {isolate: any}}
swarm: {faults: [partition, links, hold, pause], from: 1s, until: 10s, every: [200ms, 1500ms], last: [200ms, 2500ms], fixed-timing: true}
until: 17s
liveness: {within: 5s}
expect:
  all: {linearizable: holds, liveness: holds}
