# seed: 1
#
# n1, n2 and the leader n5 are a connected majority. n1 and n2 used to wait forever for the votes of its other followers.
name: zab-node-reaches-only-the-leader
title: Two restarted nodes reach the leader but not its followers
about: A node that reaches a working leader must join it.
protocol: zab
cluster: {nodes: 5, tick: 100ms}
clients: [{name: a, at: n2}]
workload:
  script: [{at: 2500ms, client: a, write: k, value: v}]
timeline:
  - {at: 500ms, lead: n5}
  - {at: 1s, crash: [n1, n2]}
  - {at: 1s, partition: {cut: [n1 <-> n3, n1 <-> n4, n2 <-> n3, n2 <-> n4]}}
  - {at: 1500ms, restart: [n1, n2]}
until: 3s
expect: {all: {happens: [{operation: write, outcome: ok}]}}
