# failed: happens
# seed: 1
#
# A follower's answer to a heartbeat waited for the fsync of entries that it did not mention.
name: raft-reads-wait-for-other-writes
title: Clients mostly read, and every fsync takes half a second
about: A read needs no disk.
protocol: bootstrap
parameters: {electionTimeout: 20}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms, kind: stream, stream-timeout: 5s}
clients: [{name: c, at: n1, count: 10, timeout: 8s}]
workload:
  random: [{from: 40s, until: 70s, rate: 5/s, keys: 200, mix: {write: 1, read: 9}}]
timeline: [{at: 25s, lead: n1}, {at: 38s, disk: [n1, n2, n3], slow: 500ms}]
until: 70s
expect:
  all:
    happens: [{operation: read, outcome: ok, count: ">= 1200"}]
