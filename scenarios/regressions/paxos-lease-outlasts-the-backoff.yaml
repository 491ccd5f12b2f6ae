# seed: 1
#
# Large messages to the leader are lost, so it steps down and delays its candidacy. The lease is
# much longer than that delay was. The followers were still bound by the lease when the delay ended,
# so only the faulty node could be elected, and each of its elections renewed the lease.
name: paxos-lease-outlasts-the-backoff
title: A leader that gives way waits until its lease has expired
source: "sweep paxos"
protocol: paxos
parameters: {reads: lease, lease: "12", electionTimeout: "1"}
cluster: {nodes: 3, tick: 100ms}
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
  - {name: c, at: n3, timeout: 1s}
workload:
  random: {from: 1s, until: 10s, rate: 5/s, keys: 1, size: 2000, mix: {write: 100}}
until: 11s
deadline: 1s
liveness: {within: 8s}
runs:
  exact-clocks:
    timeline:
      - {at: 2s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader]}
  drifting-clocks:
    title: by the leader's fast clock, the lease binds the followers almost twice as long
    parameters: {reads: lease, lease: "12", electionTimeout: "2", drift: 30%}
    timeline:
      - {at: 1s, clock: all, drift: -30%}
      - {at: 2s, clock: leader, drift: 30%}
      - {at: 2s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader]}
expect:
  all:
    liveness: holds
    happens: [{note: giving-way, count: "1", phrase: the faulty node gives way once and is not elected again}]
