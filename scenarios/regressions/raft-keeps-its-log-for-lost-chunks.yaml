# failed: bounded-cost
# seed: 1
#
# n3 answered heartbeats, but its links lost every chunk of the snapshot. The leader never gave up the transfer,
# and kept all later entries for it.
name: raft-keeps-its-log-for-lost-chunks
title: A transfer that never advances holds the leader's log
about: A leader must give up the transfer of a snapshot whose chunks do not arrive.
protocol: raft
parameters: {snapshot: 5, retain: 0}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 2ms}
clients: [{name: a, at: n1}]
workload: {random: {from: 1s, until: 90s, rate: 5/s, keys: 30, mix: {write: 1}, size: 200}}
timeline:
  - {at: 0s, crash: n3, for: 10s}
  - {at: 1s, between: [n3 <-> n1, n3 <-> n2], links: {mtu: 1500}}
until: 90s
expect: {all: {bounded-cost: holds}}
