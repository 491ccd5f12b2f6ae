# failed: happens
# seed: 1
#
# The change was accepted. n3 returned with a new disk, whose admission needed the vote of its old one.
name: paxos-relies-on-a-silent-member
title: A member loses its disk, and a change depends on it
about: The leader has not heard from that node for long, so it must refuse the change.
protocol: bootstrap-paxos
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms}
workload: {random: {from: 1s, until: 25s, rate: 2/s}}
timeline:
  - {at: 2s, disk: n3, lost: true}
  - {at: 5s, reconfigure: {remove: [n2]}}
  - {at: 7s, restart: n3}
expect:
  all: {happens: [{operation: write, during: after, outcome: ok}]}
until: 25s
