name: raft-long-outage
title: What does a server cost while it is down?
about: |
  A follower is down for a long time while clients write. It will need all that it has missed, so a
  leader may be tempted to keep those entries. Its memory would then grow until the follower returns.
  This leader compacts its log as usual, and later sends a snapshot. Try --mutant
  raft-keeps-log-for-absent-follower.
source: Ongaro, Consensus (2014), section 5.1; etcd, issue 7162

protocol: raft
parameters: {snapshot: 5, retain: 2}
cluster: {nodes: 3}
clients: [{name: c1, at: n1, retry: [n2, n3]}]
workload: {random: {from: 2s, until: 98s, rate: 1/s, keys: [x], mix: {write: 3, read: 1}}}
timeline:
  - {at: 3s, crash: a-follower, for: 85s}
until: 100s
liveness: {within: 10s}

expect:
  all:
    linearizable: holds
    liveness: holds
    bounded-cost: holds
    happens: [{operation: write, outcome: ok, count: ">= 40", phrase: clients write while the follower is down}]
