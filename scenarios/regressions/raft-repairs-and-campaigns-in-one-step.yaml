# seed: 3777
#
# The snapshot of n1 is damaged, but its entries are not. Its election timeout rebuilds the log from
# them, and n1 campaigns in the same step. The rule `election-quorum` used to compare its vote for
# itself with the log before that repair.
name: raft-repairs-and-campaigns-in-one-step
title: A node repairs its log and campaigns in one step
about: A node may vote for itself as soon as its log is as long as before the damage.
source: TestRaftProperties
protocol: raft
parameters: {prevote: "off"}
cluster: {nodes: 3, tick: 200ms, disk: {latency: 0s}}
links: {delay: {uniform: [1ms, 20ms]}}
timeline:
  - {at: 1.533174s, crash: n3}
  - {at: 1.64234s, disk: n1, rot: 1}
  - {at: 1.64234s, crash: n1, keep: all, for: 802.151ms}
  - {at: 2.502967s, disk: n2, fail-fsync: true}
  - {at: 3.173152s, restart: n2}
  - {at: 3.856358s, disk: n1, rot: snapshot}
  - {at: 3.856358s, crash: n1, keep: all, for: 53.05ms}
until: 5.106s
expect:
  all:
    election-quorum: holds
    happens: [{fault: crash}]
