# seed: 1
#
# Nothing limited the writes in flight. ACKs waited behind them, and the leader dropped its followers.
# The links carry 60 writes in this time, of which 70% must succeed.
name: zab-load-deposes-the-leader
title: Clients at the followers offer ten times what the links carry
about: Overload must cost neither the leader nor the throughput.
protocol: zab
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms, bandwidth: 50KB/s}
clients:
  - {name: a, at: n1, timeout: 2s, count: 30}
  - {name: b, at: n2, timeout: 2s, count: 30}
workload:
  random: {from: 1s, until: 7s, rate: 5/s, keys: 100, size: 5000, mix: {write: 100}}
until: 9s
expect: {all: {happens: [{operation: write, outcome: ok, count: ">= 42"}, {note: leading, count: 1}]}}
