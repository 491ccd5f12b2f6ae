# seed: 1
#
# The last zxid of an epoch makes the leader the only member. In the step that commits it, the leader
# hands over to itself and chooses the next epoch. The rule `commit-quorum` used to forget the
# acknowledgements of the old epoch before it checked that commit.
name: zab-leader-commits-and-changes-epoch-in-one-step
title: The last transaction of an epoch leaves one member
about: A commit rests on the acknowledgements of the epoch in which it is made.
source: sweep zab
protocol: zab
parameters: {counterMax: "3", sessionTimeout: "0"}
cluster: {nodes: 2, tick: 50ms}
links: {delay: 10ms}
clients:
  - {name: a, at: n2}
workload:
  script:
    - {at: 1s, client: a, write: k, value: first}
    - {at: 1500ms, client: a, write: k, value: second}
timeline:
  - {at: 2s, reconfigure: {remove: [n1]}}
until: 3s
expect:
  all:
    commit-quorum: holds
    happens: [{note: leading, count: 2, phrase: the leader begins a new epoch}]
