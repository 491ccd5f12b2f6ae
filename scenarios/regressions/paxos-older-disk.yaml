# seed: 442
#
# The disk of n2 is rolled back to before its last promise. n2 must report this, as it
# reports an empty disk, and rejoin as a new acceptor, because it has forgotten a promise.
name: paxos-older-disk
title: An acceptor with an older copy of its disk is another acceptor
source: a property test of Paxos with changes of members and lost disks
protocol: paxos
parameters: {prevote: "off"}
cluster: {nodes: 3, tick: 200ms, disk: {latency: {uniform: [0s, 0s]}}}
links: {delay: {uniform: [1ms, 20ms]}}
clients: [{name: c1, at: n1, timeout: 500ms}]
timeline:
  - {at: 3s, partition: [[n1, n3], [n2]], for: 1509ms}
  - {at: 4495ms, disk: n2, older: 1ms}
  - {at: 5495ms, restart: n2}
until: 8400ms
expect:
  all:
    happens: [{note: lost, node: n2}]
