# seed: 5
#
# The peer lacked the transaction after the gap, and could not tell what precedes it. Both nodes waited for ever.
name: zab-last-record-of-an-epoch-is-damaged
title: The last record of an epoch is damaged, and no other node has the next one
about: A peer that has adopted the next epoch knows the history before it.
protocol: zab
cluster: {nodes: 3, tick: 100ms}
clients: [{name: ann, at: n3, timeout: 2s}]
workload:
  script:
    - {at: 4s, client: ann, write: x, value: A}
    - {at: 4500ms, client: ann, write: x, value: B}
    - {at: 12050ms, client: ann, write: x, value: C}
timeline:
  - {at: 10ms, crash: n1}
  - {at: 5s, crash: n3, keep: all, for: 200ms}
  - {at: 9s, lead: n3}
  - {at: 12s, partition: {cut: [n3 -> n2]}, for: 1s}
  - {at: 12200ms, crash: n3, keep: all}
  - {at: 12300ms, disk: n3, rot: 1}
  - {at: 14s, restart: n3}
until: 20s
expect: {all: {happens: [{note: leading, count: 3}]}}
