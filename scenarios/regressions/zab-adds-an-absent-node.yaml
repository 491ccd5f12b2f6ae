# failed: happens
# seed: 1
#
# The change was confirmed with the disk that n4 had last reported. So the new members tolerated no
# failure, and the loss of n2's disk stopped them for good.
name: zab-adds-an-absent-node
title: A spare node loses its disk, and is made a member while it is down
about: The leader must refuse the change until that node is back.
protocol: zab
cluster: {nodes: 5, members: 3, tick: 50ms}
links: {delay: 1ms}
workload: {random: {from: 1s, until: 20s, rate: 2/s}}
timeline:
  - {at: 1s, disk: n4, lost: true}
  - {at: 2s, reconfigure: {members: [n1, n2, n4]}}
  - {at: 7s, disk: n2, lost: true}
  - {at: 8s, restart: n4}
  - {at: 12s, restart: n2}
expect:
  all: {happens: [{operation: write, outcome: ok, during: after}]}
until: 20s
