# seed: 1
#
# A lagging node got 64 values per round trip, which was less than the other two nodes chose.
name: paxos-distant-node-never-catches-up
title: A distant node restarts while clients write
about: It must catch up, and answer reads.
protocol: paxos
parameters: {snapshot: 100000}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms}
clients: [{name: a, at: n1, timeout: 2s, count: 4}, {name: p, at: n3, timeout: 1s}]
workload:
  random:
    - {from: 2s, clients: [a1, a2, a3, a4], rate: 150/s, keys: 2000, mix: {write: 1}}
    - {from: 8s, until: 9s, clients: [p], rate: 3/s, keys: 20, mix: {read: 1}}
timeline:
  - {at: 1500ms, lead: n1}
  - {at: 2s, crash: n3}
  - {at: 2s, links: {delay: 80ms}, between: [n1 -> n3, n3 -> n1, n2 -> n3, n3 -> n2]}
  - {at: 5s, restart: n3}
until: 10s
expect:
  all:
    happens: [{operation: read, client: p, outcome: ok, count: ">= 2"}]
