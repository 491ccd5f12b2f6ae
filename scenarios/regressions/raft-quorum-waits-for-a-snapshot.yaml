# failed: liveness
# seed: 1
#
# A false alarm. The leader had a follower and lacked no entry, so it was given only a few timeouts to serve.
# But it could commit nothing until that follower had received a long snapshot.
name: raft-quorum-waits-for-a-snapshot
title: The only follower of a Raft leader needs a snapshot
about: While the quorum depends on a node that catches up, requests get the whole time for recovery.
protocol: raft
parameters: {electionTimeout: 3, snapshot: 5, retain: 0, chunk: 100}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 10ms}
clients: [{name: a, at: n1, timeout: 150ms}]
workload:
  random: {from: 1s, until: 30s, rate: 20/s, keys: 60, mix: {write: 1}, size: 300}
timeline:
  - {at: 0s, crash: n3, for: 10s}
  - {at: 10s, crash: n2}
until: 30s
liveness: {within: 15s}
expect:
  all: {liveness: holds}
