# failed: liveness
# seed: 1
#
# n2 and n3 lost power after the first Hello of n4 had reached them, and before they answered. The
# connections stayed half open, so n4 did not repeat the Hello. The word of n1 alone was not enough
# to choose a cluster, so n4 waited for ever and never joined.
name: bootstrap-waits-for-a-peer-that-lost-power
title: A new node joins although two peers lose power during the handshake
about: A node must repeat its Hello to a silent peer when it learns that a cluster has formed.
protocol: bootstrap
parameters: {files: moving}
cluster: {nodes: 4, members: [n1, n2, n3], tick: 50ms}
links: {kind: stream, delay: 1ms}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 18s, rate: 2/s, keys: [x], mix: {write: 1}}
timeline:
  - {at: 0s, pause: [n2, n3]}
  - {at: 20ms, crash: [n2, n3], power: true, for: 20ms}
until: 20s
liveness: {within: 10s}
expect:
  all: {liveness: holds}
