# seed: 1
#
# The node fetched the entries before its log one by one, which took 100 ms each.
name: raft-repairs-one-entry-in-a-round-trip
title: A snapshot is damaged, and the only peer has its entries in the log
about: The repair takes a few round trips, however many entries it needs.
protocol: raft
parameters: {electionTimeout: 10, snapshot: 300}
cluster: {nodes: 3, tick: 100ms}
clients: [{count: 4, at: n1, timeout: 2s}]
workload:
  random: {from: 4s, until: 6s, rate: 100/s, keys: 10, mix: {write: 1}}
timeline:
  - {at: 2s, lead: n1}
  - {at: 3s, crash: n3}
  - {at: 5700ms, partition: {cut: [n1 -> n2]}, for: 1s}
  - {at: 6s, crash: n1, keep: all}
  - {at: 6100ms, disk: n1, rot: snapshot}
  - {at: 6200ms, links: {delay: 50ms}}
  - {at: 7s, restart: n1}
until: 14s
expect: {all: {happens: [{note: synchronized}]}}
