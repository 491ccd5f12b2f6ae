name: hashicorpraft
title: hashicorp/raft under crashes, membership changes and leadership transfers
about: |
  Three of four nodes vote. The timeline has each kind of event once. A sweep
  replaces it with four seconds of dense random faults.

protocol:
  program: node.wasm
  disk: true
  streams: true
  consensus: true
  reconfigure: true
  log: true
  # This is how most programs use the library. README.md lists the alternatives.
  settings: {reads: verify, heartbeats: fast-path, store: gaps, pipeline: "on", leaving: demote}
cluster: {nodes: 4, members: [n1, n2, n3], disk: {latency: {uniform: [1ms, 15ms]}}}
links:
  delay: {uniform: [1ms, 25ms]}
clients: [{count: 8, timeout: 400ms}]
workload:
  random:
    - {from: 500ms, until: 5s, rate: 6/s, keys: 2, mix: {read: 2, write: 2, cas: 1}}
    - {from: 5s, rate: 1/s, keys: 2, mix: {read: 1, write: 1}}
timeline:
  - {at: 1500ms, lead: any}
  - {at: 2s, reconfigure: {remove: leader, add: n4}}
  - {at: 3500ms, crash: leader, power: true, torn: true}
  - {at: 5s, restart: all}
until: 9s
liveness: {within: 3500ms}
swarm:
  faults: [crash, partition, hold, pause, disk, membership, handover]
  from: 700ms
  until: 5s
  every: [50ms, 400ms]
  last: [20ms, 800ms]
  down: 4

expect:
  all:
    linearizable: holds
    happens:
      - {note: leading, count: ">= 3", phrase: the leader changes}
      - {note: configured, node: n4, phrase: the new node applies a membership change}
      - {note: restored, phrase: a node loads a snapshot}
