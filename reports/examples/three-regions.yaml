name: three-regions
title: Five replicas on two continents; any one region may fail
regions: {east: 2, west: 2, europe: 1}
round-trips: {east <-> west: 64ms, east <-> europe: 80ms, west <-> europe: 140ms}
cluster: {tick: 100ms}
clients: [{at: east, count: 4}, {at: west, count: 2}, {at: europe}]
workload: {random: {from: 5s, rate: 2/s, keys: 20, mix: {read: 80, write: 20}}}
runs:
  raft: {title: Raft, protocol: raft}
  raft-lease: {title: Raft with leases, protocol: raft, parameters: {reads: lease}}
  raft-east-voters: {title: "Raft, voters mostly in east", protocol: raft, cluster: {members: [east, west1]}}
  flexible-paxos: {title: Flexible Paxos, protocol: paxos, parameters: {q1: 4, q2: 2}}
  zab-local: {title: Zab with local reads, protocol: zab, parameters: {reads: local}}
  async: {title: Asynchronous backups, protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}}
  quorum-one: {title: "Quorum store, R = W = 1", protocol: quorumstore, parameters: {n: 5, r: 1, w: 1, conflicts: lww, writeback: off}}
failures:
  east-cut-off: {at: 15s, partition: {isolate: east}, for: 15s}
  west-down: {at: 15s, crash: west, for: 15s}
until: 42s
targets: {write-latency: 300ms, outage: 8s, lost-writes: 0, consistency: linearizable}
