# failed: liveness
# seed: 1
#
# The leader kept the slots after a snapshot only while parts were being requested. n3 needed several round
# trips for those slots, lost them meanwhile, and fetched one snapshot after another.
name: paxos-compacts-while-a-receiver-catches-up
title: A Paxos node gets the slots that follow its snapshot
about: The sender of a snapshot must keep the later slots for as long as the receiver gains on it.
protocol: paxos
parameters: {snapshot: 20, retain: 5, part: 100}
cluster: {nodes: 3, members: [n1, n2], tick: 50ms}
links: {delay: 30ms}
clients:
  - {name: c1, at: n2}
  - {name: c2, at: n1}
  - {name: c3, at: n2}
  - {name: c4, at: n1}
  - {name: c5, at: n2}
  - {name: c6, at: n1}
  - {name: c7, at: n2}
  - {name: c8, at: n1}
  - {name: c9, at: n2}
  - {name: c10, at: n1}
  - {name: c11, at: n2}
  - {name: c12, at: n1}
workload:
  random: {from: 1s, until: 50s, rate: 8/s, keys: 60, mix: {write: 1}, size: 100}
timeline:
  - {at: 0s, crash: n3, for: 5s}
until: 50s
liveness: {within: 40s}
expect:
  all: {liveness: holds}
