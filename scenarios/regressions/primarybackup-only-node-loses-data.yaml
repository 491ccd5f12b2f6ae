# seed: 1
#
# If every log is incomplete, the node with the most recent one leads again. A node used to
# check that only when a peer replied to its poll, so a cluster of one node never recovered.
name: primarybackup-only-node-loses-data
title: The only node of a cluster leads again after its disk was damaged
about: Found by `sweep primarybackup`, and shrunk.
source: generated run
protocol: primarybackup
parameters: {takeover: timeout, takeover_after: 3}
cluster: {nodes: 1, tick: 50ms}
workload:
  random: {from: 100ms, until: 3s, rate: 5/s, keys: 1, mix: {write: 1}}
timeline:
  - {at: 1s, disk: n1, lost: true}
  - {at: 1100ms, restart: n1}
until: 4s
liveness: {within: 2s}
expect: {all: {linearizable: any}}
