# seed: 1
#
# A node forwards a write, which is chosen in the last slot of a bounded log. The node learns that
# slot only from a snapshot. It used to refuse the write, because the log was full.
name: paxos-last-slot-arrives-in-a-snapshot
title: A forwarded write fills the log while its node hears nothing
about: A write that has taken effect must not be refused.
source: sweep paxos
protocol: paxos
parameters: {slots: "2", snapshot: "1", retain: "0"}
clients:
  - {name: a, at: n1}
  - {name: b, at: n3}
workload:
  script:
    - {at: 3500ms, client: a, write: k, value: first}
    - {at: 4s, client: b, write: k, value: last}
    - {at: 6s, client: a, read: k}
timeline:
  - {at: 2s, lead: n1}
  - {at: 3950ms, partition: {cut: [n1 -> n3]}, for: 300ms}
until: 7s
expect:
  all:
    linearizable: holds
    happens: [{note: synchronized, phrase: a node catches up}]
