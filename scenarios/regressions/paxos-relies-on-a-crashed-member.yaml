# failed: happens
# seed: 2
#
# The change was accepted, because n3 had answered within the last timeout. It returned with a new disk,
# whose admission needed the vote of its old one.
name: paxos-relies-on-a-crashed-member
title: A member loses its disk just before a change that depends on it
about: The leader's connection to that node has broken, so the change must wait.
protocol: bootstrap-paxos
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms}
workload: {random: {from: 1s, until: 25s, rate: 2/s}}
timeline:
  - {at: 2s, crash: n3}
  - {at: 2010ms, disk: n3, lost: true}
  - {at: 2100ms, reconfigure: {remove: [n2]}}
  - {at: 2300ms, restart: n3}
expect:
  all: {happens: [{operation: write, during: after, outcome: ok}]}
until: 25s
