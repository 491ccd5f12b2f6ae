# failed: happens
# seed: 1
#
# Their clients gave up, so nobody sent them again, and the window stayed full for several timeouts.
name: raft-lost-writes-fill-the-window
title: A short break loses the writes that a busy follower has forwarded
about: The follower must go on forwarding.
protocol: bootstrap
parameters: {electionTimeout: 20}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms, bandwidth: 40KB/s, kind: stream, stream-timeout: 200ms}
clients: [{name: c, at: n2, count: 48, timeout: 4s}]
workload:
  random: [{from: 40s, until: 80s, rate: 1/s, keys: 20, size: 1000, mix: {write: 1}}]
timeline: [{at: 25s, lead: n1}, {at: 38s, disk: [n1, n2, n3], slow: 200ms}, {at: 50s, partition: {isolate: n2}, for: 300ms}]
until: 80s
expect:
  all:
    happens: [{operation: write, outcome: ok, count: ">= 1150"}]
