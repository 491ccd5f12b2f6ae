# failed: happens
# seed: 1
#
# A read waited no longer for a working leader's heartbeats than for the election of a leader.
name: raft-refuses-reads-on-slow-disks
title: A read arrives while the followers' replies wait for slow disks
about: The leader works, so the read must be answered.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms}
clients: [{name: writer, at: n1, timeout: 10s, count: 2}, {name: reader, at: n1, timeout: 10s}]
workload:
  script:
    - {at: 6s, client: writer1, write: x, value: A}
    - {at: 6010ms, client: writer2, write: y, value: B}
    - {at: 6020ms, client: reader, read: x}
timeline:
  - {at: 2s, lead: n1}
  - {at: 5s, disk: all, slow: 900ms}
until: 12s
expect:
  all:
    happens: [{operation: read, client: reader, outcome: ok}]
