name: zookeeper-gray-failures
title: Applications are served although one server is sick
about: |
  The disk of the leading server hangs, or its links to the other servers lose large
  messages. It stays out or gives way, and the applications continue at the other two.
source: Huang et al., Gray failure (HotOS 2017); RFC 2923, section 2.1 (MTU black holes)

protocol: zookeeper
applications: {web: [ann, bob, kim]}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
clients:
  - {name: a, at: ann, timeout: 2s}
  - {name: b, at: bob, timeout: 2s}
  - {name: k, at: kim, timeout: 2s}
workload:
  random: {from: 1s, until: 26s, rate: 3/s, keys: [x, y], size: 2000, mix: {read: 1, write: 2}}
until: 28s
deadline: 2s
liveness: {within: 14s}
swarm: {faults: [crash, pause, slow, disk, partition, links], gray: [hung-disk, mtu], from: 2s, until: 10s}

runs:
  hung-disk:
    title: the leader's disk hangs, and there is an election
    timeline:
      - {at: 3s, say: "The node still answers every message. Only the age of its oldest unsynced write shows that it is sick."}
      - at: 3s
        ask: "The sick node may have the longest log. Is it safe to elect another?"
        answer: "Yes. Every acknowledged write is on a majority, and so on one of the other two."
      - {at: 3s, say: "It wins the election, cannot write its epoch, and then stays out."}
      - {at: 3s, disk: leader, hung: true}
      - {at: 3s, partition: {cut: [s1 <-> s2, s1 <-> s3, s2 <-> s3]}, for: 1s}
  mtu:
    title: the leader loses large messages in both directions
    timeline:
      - {at: 3s, say: "The leader's small messages still arrive."}
      - {at: 3s, say: "It can neither receive nor propose a large write, and gives way."}
      - at: 3s
        ask: "The applications write large values. Which servers can serve them?"
        answer: "The two healthy ones, once one of them leads."
      - {at: 3s, links: {mtu: 1500}, between: [leader <-> s1, leader <-> s2, leader <-> s3]}

expect:
  all:
    linearizable: holds
    single-system-image: holds
    liveness: holds
    happens: [{note: leading, count: ">= 2", phrase: another leader is established}]
