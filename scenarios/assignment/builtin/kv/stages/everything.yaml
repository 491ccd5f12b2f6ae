name: everything
title: Three or five nodes under all of these faults together, in sequences that aim at the leader
protocol: {program: node.wasm, disk: true, majority: true, no-services: true, log: true}
cluster: {nodes: 3, disk: {latency: {uniform: [500us, 3ms]}}}
links: {delay: {uniform: [1ms, 10ms]}, duplicate: 10%}
clients: [{count: 6, timeout: 400ms}]
workload:
  random:
    - {from: 500ms, until: 8s, rate: 2/s, keys: 3, mix: {read: 2, write: 3, cas: 1}}
    - {from: 8s, rate: 1/s, keys: 3, mix: {read: 1, write: 1}}
swarm: {faults: [crash, partition, links, hold, pause], from: 700ms, until: 8s, every: [50ms, 400ms], last: [50ms, 900ms], down: 3, fixed-timing: true}
until: 14s
liveness: {within: 5s}

runs:
  five:
    cluster: {nodes: 5}
    clients: [{count: 5, timeout: 400ms}]
    swarm: {down: 5}
  unreliable:
    swarm: {patterns: [unreliable-links, absence, reelection, late-votes]}
  # A new leader must often be left without a command of its own term.
  short-terms:
    clients: [{count: 3, timeout: 400ms}]
    swarm: {patterns: [short-terms]}
  # Two of five nodes can share entries that are later overwritten.
  five-short-terms:
    cluster: {nodes: 5}
    clients: [{count: 5, timeout: 400ms}]
    swarm: {patterns: [short-terms, unreliable-links, reelection]}
  # A mistake in an election becomes a lost write here, so it shows without any report of the nodes.
  elections:
    workload: {random: [{from: 500ms, until: 8s, rate: 2/s, keys: 8, mix: {read: 1, write: 1}}, {from: 8s, rate: 1/s, keys: 3, mix: {read: 1, write: 1}}]}
    swarm: {patterns: [late-votes, split-election]}
  crashes:
    swarm: {faults: [crash, partition], patterns: [disturbed-election], every: [10ms, 100ms], last: [10ms, 600ms]}

expect:
  all: {linearizable: holds, liveness: holds}
