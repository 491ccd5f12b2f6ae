# failed: liveness
# seed: 1
#
# The second change was accepted. It needed the vote of n3, whose disk no quorum could admit any more.
name: paxos-relies-on-a-member-that-it-never-heard
title: A node is added in its absence, and a second change depends on it
about: The leader does not know that node's disk, so it must refuse the second change.
protocol: bootstrap-paxos
cluster: {nodes: 3, members: [n1, n2], tick: 50ms}
links: {delay: 1ms}
workload: {random: {from: 1s, until: 20s, rate: 2/s}}
timeline:
  - {at: 30ms, partition: {isolate: n3}, for: 4s}
  - {at: 2s, reconfigure: {add: [n3]}}
  - {at: 3s, reconfigure: {remove: [n2]}}
liveness: {within: 10s}
until: 20s
