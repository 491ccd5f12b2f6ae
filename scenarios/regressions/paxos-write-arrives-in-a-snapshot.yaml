# seed: 1
#
# n3 answered a write only when it applied the write's slot. If a snapshot covered that slot, the client got no answer.
name: paxos-write-arrives-in-a-snapshot
title: A follower learns of its client's write from a snapshot
about: The client must get the result that the snapshot holds for it.
protocol: paxos
parameters: {snapshot: 1, retain: 0}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 2ms}
clients: [{name: a, at: n3, timeout: 10s}]
workload:
  script: [{at: 2010ms, client: a, write: x, value: new}]
timeline:
  - {at: 1500ms, lead: n1}
  - {at: 2s, partition: {cut: [n1 -> n3]}, for: 100ms}
until: 4s
expect: {all: {happens: [{operation: write, outcome: ok}]}}
