name: election
title: One leader in a term, and a leader whenever a majority is connected
protocol: {program: node.wasm, raft: true, disk: true, log: true}
cluster: {nodes: 3, disk: {latency: {uniform: [100us, 1ms]}}}
links: {delay: {uniform: [1ms, 8ms]}}
workload: {script: []}
# A run ends as soon as the cluster has caught up after the faults.
until: 22s
liveness: {within: 15s}
swarm: {faults: [partition, hold, links, pause, preempt], from: 600ms, until: 6s, every: [50ms, 400ms], last: [50ms, 900ms], fixed-timing: true}

runs:
  three: {}
  five:
    cluster: {nodes: 5}
    protocol: {settings: {rpc-timeout: 3s}}
    swarm: {patterns: [unreliable-links, disturbed-election, late-messages]}
  unreliable:
    protocol: {settings: {rpc-timeout: 3s}}
    swarm: {patterns: [unreliable-links, disturbed-election]}

expect:
  all:
    liveness: holds
    workload: any
