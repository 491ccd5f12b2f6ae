name: replication
title: All nodes apply the same commands, and a majority commits
protocol: {program: node.wasm, raft: true, disk: true, log: true}
cluster: {nodes: 3, disk: {latency: {uniform: [100us, 1ms]}}}
links: {delay: {uniform: [1ms, 8ms]}}
clients: [{count: 6, timeout: 100ms}]
workload:
  random: {from: 300ms, rate: 3/s, mix: {write: 1}}
# A run ends as soon as the cluster has caught up after the faults.
until: 22s
liveness: {within: 15s}
swarm: {faults: [partition, hold, links, pause, preempt], from: 600ms, until: 6s, every: [50ms, 400ms], last: [50ms, 900ms], fixed-timing: true}

runs:
  three: {}
  five:
    cluster: {nodes: 5}
    clients: [{count: 5, timeout: 100ms}]
    protocol: {settings: {rpc-timeout: 3s}}
  unreliable:
    protocol: {settings: {rpc-timeout: 3s}}
    swarm: {patterns: [unreliable-links, absence, reelection]}
  # A new leader must often be left without a command of its own term.
  short-terms:
    workload:
      random: {from: 300ms, rate: 1/s, mix: {write: 1}}
    swarm: {patterns: [short-terms]}
  # Two of five nodes can share entries that are later overwritten.
  five-short-terms:
    cluster: {nodes: 5}
    clients: [{count: 5, timeout: 100ms}]
    protocol: {settings: {rpc-timeout: 3s}}
    swarm: {patterns: [short-terms, unreliable-links, reelection]}

expect:
  all:
    liveness: holds
    happens:
      - {note: delivered, during: faults, phrase: a command is committed between two faults or despite one}
