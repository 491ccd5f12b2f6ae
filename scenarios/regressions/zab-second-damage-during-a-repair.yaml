# seed: 1
#
# A node with a damaged log receives the leader's snapshot, but not NEWLEADER. Then that snapshot is
# damaged too. The rule `recovery` used to demand that the node remember how far the snapshot
# reached, although the node had acknowledged none of it.
name: zab-second-damage-during-a-repair
title: A disk is damaged again before its repair is complete
about: A node under repair answers only for the log that it had before the first damage.
source: sweep zab
protocol: zab
parameters: {snapCount: "4", commitLogCount: "0"}
cluster: {nodes: 3, tick: 50ms}
clients:
  - {name: a, at: n3}
workload:
  script:
    - {at: 900ms, client: a, write: k, value: v0}
    - {at: 1s, client: a, write: k, value: v1}
    - {at: 2100ms, client: a, write: k, value: v2}
    - {at: 2200ms, client: a, write: k, value: v3}
    - {at: 2300ms, client: a, write: k, value: v4}
    - {at: 2400ms, client: a, write: k, value: v5}
timeline:
  - {at: 2s, disk: n1, rot: 1}
  - {at: 2s, crash: n1, for: 1s}
  - {at: 2900ms, hold: {cut: [n3 -> n1]}, only: NewLeader, for: 500ms}
  - {at: 3200ms, disk: n1, rot: snapshot}
  - {at: 3200ms, crash: n1, for: 500ms}
until: 6s
expect:
  all:
    recovery: holds
    convergence: holds
