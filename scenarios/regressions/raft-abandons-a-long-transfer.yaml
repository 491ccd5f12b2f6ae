# failed: liveness
# seed: 1
#
# The leader gave up the transfer of a snapshot as soon as the follower had been silent for one election timeout.
# With a few lost heartbeats that happened in every long transfer, so n3 never caught up.
name: raft-abandons-a-long-transfer
title: A few lost heartbeats undo every transfer of a snapshot
about: A follower must get a snapshot of many chunks over a link that loses some messages.
protocol: raft
parameters: {electionTimeout: 3, snapshot: 5, retain: 0, chunk: 100}
cluster: {nodes: 3, members: [n1, n2], tick: 50ms}
links: {delay: 10ms, loss: 10%}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 50s, rate: 10/s, keys: 60, mix: {write: 1}, size: 200}
timeline:
  - {at: 0s, crash: n3, for: 15s}
until: 70s
liveness: {within: 30s}
expect:
  all: {liveness: holds}
