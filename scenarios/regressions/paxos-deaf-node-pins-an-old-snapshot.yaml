# seed: 1
#
# The learner n5 heard nobody, and asked for a snapshot at every tick. That counted as a transfer in progress, so the leader
# never offered a newer snapshot, and the healthy n4 could not catch up.
name: paxos-deaf-node-pins-an-old-snapshot
title: A node that hears nobody keeps asking for a snapshot
about: A lagging node must catch up although another one never receives the snapshot that it asks for.
protocol: paxos
parameters: {snapshot: 5, retain: 0}
cluster: {nodes: 5, members: 4, tick: 100ms}
links: {delay: 2ms}
clients: [{name: a, at: n1}, {name: b, at: n4}]
workload:
  random: {from: 2s, until: 8s, rate: 10/s, keys: 3, mix: {write: 1}, clients: [a]}
  script: [{at: 11s, client: b, read: x}]
timeline:
  - {at: 1500ms, lead: n1}
  - {at: 2s, partition: {cut: [n1 -> n5, n2 -> n5, n3 -> n5, n4 -> n5]}}
  - {at: 4s, crash: n4, for: 5s}
until: 12s
expect: {all: {happens: [{operation: read, client: b, outcome: ok}]}}
