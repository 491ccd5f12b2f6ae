# failed: liveness
# seed: 1
#
# While the learner n3 fetched a snapshot, the leader compacted the slots after it. n3 then needed another
# snapshot, and so on for as long as clients wrote. It never completed the writes of its own client.
name: paxos-fetches-one-snapshot-after-another
title: A lagging Paxos node catches up under steady writes
about: The leader must keep the slots that follow a snapshot while that snapshot is being fetched.
protocol: paxos
parameters: {snapshot: 1, retain: 0, part: 100}
cluster: {nodes: 3, members: [n1, n2], tick: 50ms}
links: {delay: 20ms}
clients:
  - {name: a, at: n1}
  - {name: b, at: n3, timeout: 500ms}
workload:
  random: {from: 1s, until: 38s, rate: 10/s, keys: 20, size: 300, mix: {write: 1}}
timeline:
  - {at: 0s, crash: n3, for: 4s}
until: 40s
liveness: {within: 15s}
expect:
  all: {liveness: holds}
