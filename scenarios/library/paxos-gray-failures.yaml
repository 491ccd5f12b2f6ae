name: paxos-gray-failures
title: A sick Multi-Paxos leader does not stop the healthy majority
about: |
  A node whose disk hangs, or whose links lose only large messages, still answers
  heartbeats and may have the longest log. If it could stay the leader, or win every
  election, one sick node would stop the cluster. So it has to notice, and stay out.
source: Huang et al., Gray failure (HotOS 2017); RFC 2923, section 2.1 (MTU black holes)

protocol: paxos
parameters: {backoff: on} # Without it a candidate that gets no promises never gives way: see isolated-voter.
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
  - {name: c, at: n3, timeout: 1s}
workload:
  random: {from: 1s, until: 26s, rate: 3/s, keys: 2, size: 2000, mix: {read: 30, write: 60, cas: 10}}
until: 27s
deadline: 1s
liveness: {within: 14s}
swarm: {faults: [partition, crash, pause, slow, clock, links, disk], gray: [hung-disk, mtu], from: 2s, until: 10s, every: [200ms, 2s], last: [100ms, 2s]}

runs:
  hung-disk:
    title: the leader's disk hangs, and there is an election
    timeline:
      - {at: 3s, say: "The node still answers every message. Only the age of its oldest unsynced write shows that it is sick."}
      - at: 3s
        ask: "The sick node may have the longest log. Is it safe to elect another?"
        answer: "Yes. Every acknowledged write is on a majority, and so on one of the other two."
      - {at: 3s, disk: leader, hung: true, for: 6s}
      - {at: 3s, say: "No fsync of the leader returns. It steps down, stays out of elections, and rejoins when its disk recovers."}
      - {at: 11s, disk: leader, hung: true}
      - {at: 11s, partition: {groups: [[n1], [n2], [n3]]}, for: 1s}
  outgoing:
    title: the leader's large messages are lost
    timeline:
      - {at: 3s, say: "Path MTU discovery is broken, as behind a firewall that drops ICMP."}
      - at: 3s
        ask: "Why is it not enough for the leader to step down?"
        answer: "It has the longest log, and could win the next election. So it lets the others stand first."
      - {at: 3s, links: {mtu: 1500}, between: [leader -> n1, leader -> n2, leader -> n3]}
      - {at: 3s, say: "The leader's small messages arrive, but its proposals do not. It gives way."}
  incoming:
    title: large messages to the leader are lost
    timeline:
      - {at: 3s, say: "The leader sees nothing wrong: whatever it proposes is committed."}
      - at: 3s
        ask: "A follower's writes are lost. How does the leader know that the fault is its own?"
        answer: "It pads its heartbeats to the size of those writes. If no quorum's echo arrives, the fault is its own."
      - {at: 3s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader]}
      - {at: 3s, say: "The writes that followers forward are lost. They report it, and the leader gives way."}
  streams:
    title: the leader loses large messages on TCP connections, where they block all others
    links: {kind: stream}
    timeline:
      - {at: 3s, say: "A large message blocks the connection until a timeout breaks it."}
      - {at: 3s, say: "The leader loses its quorum, and the other two elect one of themselves."}
      - at: 3s
        ask: "Do small messages still get through?"
        answer: "Only on a new connection, until its first large message."
      - {at: 3s, links: {mtu: 1500}, between: [leader <-> n1, leader <-> n2, leader <-> n3]}
  five:
    title: two of five nodes are sick
    cluster: {nodes: 5}
    clients:
      - {name: a, at: n1, timeout: 1s}
      - {name: b, at: n2, timeout: 1s}
      - {name: c, at: n3, timeout: 1s}
      - {name: d, at: n4, timeout: 1s}
      - {name: e, at: n5, timeout: 1s}
    timeline:
      - {at: 3s, say: "Large messages to the leader are lost."}
      - at: 3s
        ask: "Why does a node keep giving way after another has been elected?"
        answer: "That leader may be sick too. If both forgot their failures at once, each would succeed the other for ever."
      - {at: 3s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader, n4 -> leader, n5 -> leader]}
      - {at: 7s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader, n4 -> leader, n5 -> leader]}
      - {at: 7s, say: "The next leader falls sick too. The two must not take turns."}

expect:
  all:
    linearizable: holds
    liveness: holds
    happens: [{note: leading, count: ">= 2", phrase: another leader is established}]
  hung-disk:
    happens:
      - {note: disk-stalled, count: ">= 2", phrase: each hung disk is noticed}
      - {note: disk-recovered, phrase: a node rejoins when its disk recovers}
  incoming:
    happens: [{note: giving-way, phrase: the leader gives way}]
