# seed: 1
#
# A promise came in parts of 256 KB, which were sent again while the first copy was still in the link.
name: paxos-promise-outlasts-every-ballot
title: The leader crashes with many undecided values, and the links become thin
about: The other nodes must elect a leader, and serve writes.
protocol: paxos
cluster: {nodes: 3, tick: 100ms}
links: {delay: 20ms}
clients: [{name: a, at: n2, timeout: 2s, count: 15}, {name: p, at: n3, timeout: 1s}]
workload:
  random:
    - {from: 3s, until: 4s, clients: [a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15], rate: 30/s, keys: 200, size: 12000, mix: {write: 1}}
    - {from: 15s, until: 17s, clients: [p], rate: 2/s, keys: 20, mix: {write: 1}}
timeline:
  - {at: 1500ms, lead: n2}
  - {at: 3900ms, crash: n2}
  - {at: 4s, links: {bandwidth: 50KB/s}}
until: 18s
expect:
  all:
    happens: [{operation: write, client: p, outcome: ok, count: ">= 2"}]
