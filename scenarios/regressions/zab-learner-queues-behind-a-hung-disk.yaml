# failed: bounded-cost
# seed: 1
#
# The disk of n3 hung before n3 had been synchronized. The leader dropped it after initLimit, and n3 joined
# again at once. It never noticed the hung disk, because the time did not count during a synchronization, so
# it queued every further proposal in memory.
name: zab-learner-queues-behind-a-hung-disk
title: A learner joins again and again while its disk hangs
about: A learner must notice that its disk hangs, also if it is being synchronized.
protocol: zab
parameters: {snapCount: 20, commitLogCount: 3, initLimit: 5}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 30s, rate: 10/s, keys: [x], mix: {write: 1}}
timeline:
  - {at: 400ms, crash: n3, for: 3s}
  - {at: 3400ms, on: {receive: Snap, node: n3}, within: 2s, disk: n3, hung: true}
until: 30s
expect:
  all: {bounded-cost: holds}
