name: serving
title: Every node serves reads, writes and compare-and-set
protocol: {program: node.wasm, disk: true, majority: true, no-services: true, log: true}
cluster: {nodes: 3}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{count: 6, timeout: 1s}]
workload:
  random: {from: 2s, rate: 5/s, keys: 2, mix: {read: 2, write: 1, cas: 1}}
until: 11s
liveness: {within: 5s}
expect:
  all: {linearizable: holds, liveness: holds}
