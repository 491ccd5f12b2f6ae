name: persistence
title: Votes and entries survive crashes
protocol: {program: node.wasm, raft: true, disk: true, log: true, settings: {persistence: "on"}}
cluster: {nodes: 3, disk: {latency: {uniform: [100us, 1ms]}}}
links: {delay: {uniform: [1ms, 8ms]}}
clients: [{count: 6, timeout: 100ms}]
workload:
  random: {from: 300ms, rate: 3/s, mix: {write: 1}}
# A run ends as soon as the cluster has caught up after the faults.
until: 22s
liveness: {within: 15s}
swarm: {faults: [crash, partition, hold, links, pause, preempt], from: 600ms, until: 6s, every: [50ms, 400ms], last: [50ms, 900ms], down: 3, fixed-timing: true}

runs:
  three: {}
  five:
    cluster: {nodes: 5}
    clients: [{count: 5, timeout: 100ms}]
    protocol: {settings: {persistence: "on", rpc-timeout: 3s}}
  unreliable:
    protocol: {settings: {persistence: "on", rpc-timeout: 3s}}
    swarm: {patterns: [unreliable-links, disturbed-election, short-terms]}
  crashes:
    swarm: {faults: [crash, partition, preempt], patterns: [disturbed-election], every: [10ms, 100ms], last: [10ms, 600ms]}

expect:
  all:
    liveness: holds
    happens:
      - {note: delivered, during: faults, phrase: a command is committed between two faults or despite one}
