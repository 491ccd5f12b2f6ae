# failed: liveness
# seed: 1
#
# n1 acknowledged parts by its own window, which was larger than the leader's. Each waited for the other.
name: zab-nodes-differ-in-their-snapshot-window
title: A Zab learner follows the leader's window
about: The transfer of a snapshot must end although the two nodes have different values of snapWindow.
protocol: zab
parameters: {snapCount: 20, commitLogCount: 3, snapChunk: 128, snapWindow: 2}
clients: [{name: a, at: n2}]
workload:
  random: {from: 1s, until: 18s, rate: 10/s, keys: 200, mix: {write: 1}}
timeline:
  - {at: 0s, edit: n1, parameters: {snapWindow: 32}}
  - {at: 2s, crash: n1, for: 6s}
until: 20s
liveness: {within: 10s}
expect:
  all: {liveness: holds}
