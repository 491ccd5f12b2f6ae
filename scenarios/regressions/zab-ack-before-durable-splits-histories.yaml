# failed: zab-agreement
# mutant: zab-ack-before-durable
# seed: 47
#
# Found by a sweep of zab-leader-crash in swarm mode. The leader delivers a write that its
# followers acknowledged before it was on their disks. All nodes lose power. Two of them
# continue without the write and deliver another one in its place. No client reads, so
# only the nodes' histories show the violation.
name: zab-ack-before-durable-splits-histories
title: Two nodes never deliver a write that the leader delivered
source: mutant zab-ack-before-durable

protocol: zab
parameters: {reads: sync}
cluster:
  nodes: 3
  disk: {latency: {uniform: [2306us, 9224us]}}
links:
  delay: {lognormal: {median: 6234us, sigma: 0.765}}
clients:
  - {name: c3, at: n3, retry: [n1, n2]}
workload:
  script:
    - {at: 7454ms, client: c3, write: k1, value: before}
    - {at: 12654ms, client: c3, write: k1, value: after}
timeline:
  - {at: 6485ms, disk: n2, slow: 33ms, for: 2317ms}
  - {at: 6485ms, disk: n3, slow: 175ms, for: 2317ms}
  - {at: 7490ms, crash: all, keep: none}
  - {at: 8802ms, restart: [n2, n3]}
until: 14s

expect:
  all:
    zab-agreement: holds
    force-order: any
