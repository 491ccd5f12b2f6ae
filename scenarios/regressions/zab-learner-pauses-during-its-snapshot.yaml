# failed: bounded-cost
# seed: 1
#
# A false alarm: the leader was blamed for keeping its log, as initLimit tells it to. A limit in bytes bounds that log.
name: zab-learner-pauses-during-its-snapshot
title: A node is paused while it receives a snapshot, and initLimit is very long
protocol: zab
parameters: {initLimit: 60000, syncLimit: 2, snapCount: 1, commitLogCount: 0, snapChunk: 128}
cluster: {nodes: 3, tick: 50ms}
clients: [{at: n2}]
workload: {random: {from: 500ms, until: 35s, rate: 30/s, keys: 30, mix: {write: 1}}}
timeline:
  - {at: 300ms, crash: n1, for: 1700ms}
  - {at: 2s, links: {delay: 30ms}, between: [n1 -> n2, n1 -> n3, n2 -> n1, n3 -> n1], for: 400ms}
  - {at: 2350ms, pause: n1, for: 14s}
until: 40s
expect: {all: {bounded-cost: holds}}
