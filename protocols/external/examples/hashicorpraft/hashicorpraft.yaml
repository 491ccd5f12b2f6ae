name: hashicorpraft
title: hashicorp/raft under crashes, membership changes and leadership transfers
about: |
  Three of four nodes vote. The timeline has each kind of event once. A sweep
  replaces it with six seconds of dense random faults.

protocol:
  program: node.wasm
  disk: true
  streams: true
  consensus: true
  reconfigure: true
  log: true
  # This is how most programs use the library. README.md lists the alternatives.
  settings: {reads: verify, heartbeats: fast-path, store: gaps, pipeline: "on", leaving: demote, two-voters: leave}
cluster: {nodes: 4, members: [n1, n2, n3], disk: {latency: {uniform: [1ms, 15ms]}}}
links:
  delay: {uniform: [1ms, 25ms]}
# Each node has two clients that wait for an election, and one reader that gives up early. A leader
# that is cut off therefore keeps receiving reads. The client `probe` waits long enough to tell a
# slow cluster from one that is stalled.
clients:
  - {count: 8, timeout: 400ms}
  - {name: r1, at: n1, timeout: 60ms}
  - {name: r2, at: n2, timeout: 60ms}
  - {name: r3, at: n3, timeout: 60ms}
  - {name: r4, at: n4, timeout: 60ms}
  - {name: probe, at: n1, timeout: 2s}
workload:
  random:
    - {clients: [c1, c2, c3, c4, c5, c6, c7, c8], from: 500ms, until: 7s, rate: 3/s, keys: 1, mix: {read: 1, write: 4}}
    - {clients: [r1, r2, r3, r4], from: 500ms, until: 7s, rate: 4/s, keys: 1, mix: {read: 1}}
    - {clients: [probe, c2, c3, c4], from: 7s, rate: 2/s, keys: 1, mix: {write: 1}}
timeline:
  - {at: 1500ms, lead: any}
  - {at: 2s, reconfigure: {remove: leader, add: n4}}
  - {at: 3500ms, crash: leader, power: true, torn: true}
  - {at: 5s, restart: all}
until: 10600ms
liveness: {within: 3500ms}
swarm:
  faults: [crash, partition, hold, pause, disk, membership, handover]
  from: 700ms
  until: 7s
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
