# failed: happens
# seed: 1
#
# Every candidate gave up before its voters had written their votes, and nothing lengthened its timeout.
name: raft-elects-nobody-on-slow-disks
title: The leader crashes while every fsync takes longer than the longest election timeout
about: The others must elect a leader all the same.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms}
clients: [{name: late, at: n2, timeout: 10s}]
workload:
  script: [{at: 30s, client: late, write: x, value: A}]
timeline:
  - {at: 2s, lead: n1}
  - {at: 5s, disk: all, slow: 1100ms}
  - {at: 10s, crash: n1}
until: 40s
expect:
  all:
    happens: [{operation: write, client: late, outcome: ok}]
