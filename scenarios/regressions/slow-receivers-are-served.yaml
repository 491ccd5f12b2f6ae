# seed: 1
#
# This reproduces a fixed bug in the simulator's delivery of streams. A packet
# was queued for a slow node. The node was then paused, and the next packet of
# the same stream arrived during the pause. When the node resumed, the second
# packet was tried first, could not overtake the first, and was never retried.
# The stream stalled for ever, and so did the cluster.
name: slow-receivers-are-served
title: Followers that were slow and then paused make progress again
source: sim, the delivery of streams

protocol: zab
cluster: {nodes: 5}
links:
  delay: {uniform: [1ms, 5ms]}
workload:
  random: {from: 2s, until: 20s, rate: 20/s}
timeline:
  - {at: 4s, slow: [n1, n2, n3, n4], by: 10ms, for: 3s}
  - {at: 5s, pause: [n1, n2, n3, n4], for: 100ms}
  - {at: 6s, pause: [n1, n2, n3, n4], for: 100ms}
until: 25s
liveness: {within: 5s}

expect:
  all:
    linearizable: holds
    convergence: holds
    happens:
      - {fault: slow, count: 4, phrase: four nodes are slow}
      - {operation: any, during: after, outcome: ok, count: ">= 800", phrase: all goes on afterwards}
      - {operation: any, during: after, outcome: info, count: 0, phrase: nothing hangs afterwards}
