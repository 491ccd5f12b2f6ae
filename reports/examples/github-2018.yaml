name: github-2018
title: "GitHub, October 2018: the east coast is cut off for 43 seconds"
about: |
  The MySQL primaries were on the east coast, and replicated asynchronously. When that data centre was cut off, Orchestrator
  promoted replicas on the west coast. The two coasts then had writes that the other lacked, and service was degraded for 24 hours.
  The 43 seconds are GitHub's figure; the round trips, the load and the targets are assumed. In the model the old primary
  discards its writes when it returns, whereas GitHub kept them and reconciled them later.
source: Jason Warner, "October 21 post-incident analysis", https://github.blog/2018-10-30-oct21-post-incident-analysis/
protocol: primarybackup
regions: {east: 1, west: 1, cloud: 1}
round-trips: {east <-> west: 60ms, east <-> cloud: 4ms, west <-> cloud: 60ms}
clients: [{at: east, count: 4}, {at: west, count: 2}]
workload: {random: {from: 3s, rate: 2/s, keys: 50}}
until: 75s
runs:
  async-failover: {title: Asynchronous with failover (GitHub), parameters: {replication: async, reads: local, takeover: timeout}}
  async-manual: {title: Asynchronous without failover, parameters: {replication: async, reads: local}}
  any-one: {title: One synchronous backup, parameters: {wait: 1, reads: local, takeover: timeout}}
  raft: {title: Raft, protocol: raft, timeline: [{at: 1s, lead: east}]}
failures:
  east-cut-off: {at: 15s, partition: {isolate: east}, for: 43s}
targets: {write-latency: 100ms, outage: 30s, lost-writes: 0}
