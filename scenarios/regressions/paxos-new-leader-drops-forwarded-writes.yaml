# failed: happens
# seed: 3
#
# They arrived before it was established, and their node waited two timeouts before it sent them again.
name: paxos-new-leader-drops-forwarded-writes
title: The leader crashes while a needed node catches up
about: The new leader must serve the writes that wait.
protocol: bootstrap-paxos
parameters: {electionTimeout: 100}
cluster: {nodes: 5, members: 5, tick: 100ms}
links: {delay: 200us, kind: stream, stream-timeout: 13s}
clients:
  - {name: a, side: n2, at: n2, timeout: 20000ms, count: 12}
  - {name: pre, side: pre, at: n1, timeout: 10s}
workload:
  random:
  - {from: 40s, until: 160s, rate: 29/m, keys: 10000, size: 20000, mix: {write: 1}, clients: [a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12]}
  - {from: 30s, until: 35s, rate: 40/s, keys: 10000, size: 4000, mix: {write: 1}, clients: [pre]}
timeline:
  - {at: 25000ms, lead: n1}
  - {at: 29000ms, crash: n5}
  - {at: 37000ms, links: {delay: 1000us, bandwidth: 100000B/s}, between: [n1 <-> n2, n1 <-> n3, n1 <-> n4, n1 <-> n5, n2 <-> n3, n2 <-> n4, n2 <-> n5, n3 <-> n4, n3 <-> n5, n4 <-> n5]}
  - {at: 39000ms, crash: n4}
  - {at: 40000ms, restart: n5}
  - {at: 45000ms, crash: n1}
until: 160s
expect:
  all:
    happens: [{operation: write, outcome: ok, count: ">= 550"}]
