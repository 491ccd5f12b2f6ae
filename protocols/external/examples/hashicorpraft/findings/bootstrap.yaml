name: bootstrap
title: A crash in BootstrapCluster leaves a node that can never be bootstrapped
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true}
cluster: {nodes: 1}
timeline:
  - {at: 0s, crash: n1, on-fsync: 4, when: after}
  - {at: 1s, restart: n1}
until: 6s
liveness: {within: 3s}
expect: {all: {liveness: violated, workload: any}}
