# failed: happens
# seed: 1
#
# Each transfer expired before the successor's fsync, and the leader then appended its own clients' writes.
name: raft-removed-leader-stays-on-slow-disks
title: A leader with busy clients is removed while every fsync takes longer than a transfer may
about: It must hand over, so that the clients of the other nodes are served.
protocol: raft
cluster: {nodes: 4, tick: 100ms}
links: {delay: 1ms}
clients: [{name: a, at: n1, timeout: 10s, count: 3}, {name: late, at: n2, timeout: 10s}]
workload:
  random: [{from: 4s, until: 40s, rate: 10/s, keys: 2, mix: {write: 1}, clients: [a1, a2, a3]}]
  script: [{at: 25s, client: late, write: x, value: A}]
timeline:
  - {at: 2s, lead: n1}
  - {at: 5s, disk: all, slow: 800ms}
  - {at: 8s, reconfigure: {remove: n1}}
until: 40s
expect:
  all:
    happens: [{operation: write, client: late, outcome: ok}]
