name: three-zones
title: One replica in each of three availability zones; clients turn to another zone if theirs fails
regions: {zone-a: 1, zone-b: 1, zone-c: 1}
round-trips: {zone-a <-> zone-b: 1ms, zone-a <-> zone-c: 2ms, zone-b <-> zone-c: 2ms}
cluster: {tick: 100ms}
clients: [{at: zone-a, retry: all}, {at: zone-b, retry: all}, {at: zone-c, retry: all}]
workload: {random: {from: 5s, rate: 5/s, keys: 10}}
runs:
  zab: {title: Zab, protocol: zab}
  quorum: {title: Majority quorums, protocol: quorumstore, parameters: {n: 3, r: 2, w: 2}}
  synchronous: {title: Synchronous backups, protocol: primarybackup, parameters: {replication: sync}}
  asynchronous: {title: Asynchronous backups, protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}}
failures:
  a-cut-off: {at: 10s, partition: {isolate: zone-a}, for: 10s}
  c-down: {at: 10s, crash: zone-c, for: 10s}
targets: {read-latency: 10ms, write-latency: 10ms, outage: 3s, lost-writes: 0}
