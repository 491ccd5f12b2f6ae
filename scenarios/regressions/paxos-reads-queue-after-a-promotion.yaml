# failed: happens
# seed: 1
#
# After a change of members, each waiting read started again only when it had reached the head of the queue.
name: paxos-reads-queue-after-a-promotion
title: A node is promoted while clients read over long links
about: Reads must go on at their usual rate.
protocol: bootstrap-paxos
parameters: {electionTimeout: 20}
cluster: {nodes: 4, members: 3, tick: 100ms}
links: {delay: 200us, kind: stream, stream-timeout: 5s}
clients:
  - {name: a, side: n2, at: n2, timeout: 18000ms, count: 48}
  - {name: pre, side: pre, at: n1, timeout: 10s}
workload:
  random:
  - {from: 40s, until: 100s, rate: 20/m, keys: 200, size: 5000, mix: {write: 1, read: 3}, clients: [a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15, a16, a17, a18, a19, a20, a21, a22, a23, a24, a25, a26, a27, a28, a29, a30, a31, a32, a33, a34, a35, a36, a37, a38, a39, a40, a41, a42, a43, a44, a45, a46, a47, a48]}
  - {from: 30s, until: 35s, rate: 40/s, keys: 10000, size: 400, mix: {write: 1}, clients: [pre]}
timeline:
  - {at: 25000ms, lead: n1}
  - {at: 29000ms, crash: n4}
  - {at: 37000ms, links: {delay: {uniform: [84000us, 120000us]}, bandwidth: 40000B/s}, between: [n1 <-> n2, n1 <-> n3, n1 <-> n4, n2 <-> n3, n2 <-> n4, n3 <-> n4]}
  - {at: 38000ms, disk: [n1, n2], slow: 500ms}
  - {at: 39000ms, crash: n3}
  - {at: 40000ms, restart: n4}
  - {at: 42000ms, reconfigure: {add: n4}}
until: 100s
expect:
  all:
    happens: [{operation: read, outcome: ok, count: ">= 650"}]
