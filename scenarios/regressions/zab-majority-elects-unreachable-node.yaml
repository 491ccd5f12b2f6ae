# seed: 1
#
# n5 has the best vote and reaches only n1, which passes that vote on. The majority used to elect n5 in every round.
name: zab-majority-elects-unreachable-node
title: The node with the best vote reaches only one node of the majority
about: A connected majority must elect a leader that it can reach.
protocol: zab
cluster: {nodes: 5, tick: 100ms}
clients: [{name: a, at: n2}]
workload:
  script: [{at: 4s, client: a, write: k, value: v}]
timeline:
  - {at: 500ms, lead: n5}
  - {at: 1s, crash: n4}
  - {at: 1s, partition: {cut: [n5 <-> n2, n5 <-> n3]}}
until: 5s
expect: {all: {happens: [{operation: write, outcome: ok}]}}
