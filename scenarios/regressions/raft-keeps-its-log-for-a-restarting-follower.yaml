# failed: bounded-cost
# seed: 1
#
# n3 restarted before it had the whole snapshot, again and again. The leader took each repeated chunk for progress,
# and kept all entries after that snapshot.
name: raft-keeps-its-log-for-a-restarting-follower
title: A Raft follower restarts during every transfer of a snapshot
about: The leader must compact its log if the transfer gets no further than before.
protocol: raft
parameters: {electionTimeout: 3, snapshot: 5, retain: 0, chunk: 100}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 30ms}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 40s, rate: 8/s, keys: 30, mix: {write: 1}, size: 400}
timeline:
  - {at: 0s, crash: n3, for: 10s}
  - {at: 12s, crash: n3, for: 100ms}
  - {at: 14s, crash: n3, for: 100ms}
  - {at: 16s, crash: n3, for: 100ms}
  - {at: 18s, crash: n3, for: 100ms}
  - {at: 20s, crash: n3, for: 100ms}
  - {at: 22s, crash: n3, for: 100ms}
  - {at: 24s, crash: n3, for: 100ms}
  - {at: 26s, crash: n3, for: 100ms}
  - {at: 28s, crash: n3, for: 100ms}
  - {at: 30s, crash: n3, for: 100ms}
  - {at: 32s, crash: n3, for: 100ms}
  - {at: 34s, crash: n3, for: 100ms}
  - {at: 36s, crash: n3, for: 100ms}
  - {at: 38s, crash: n3, for: 100ms}
until: 40s
expect:
  all: {bounded-cost: holds}
