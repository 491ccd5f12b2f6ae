# seed: 1
#
# The observer kept answering old pings, so the leader kept adding to its link.
name: zab-observer-lags-without-bound
title: The link to an observer carries half of what is written
about: An observer that lags far behind is dropped, and catches up by a snapshot.
protocol: zab
parameters: {commitLogCount: 10}
cluster: {nodes: 4, members: 3, tick: 100ms}
links: {between: [{from: n3, to: n4, bandwidth: 100KB/s}]}
clients: [{name: a, at: n3}, {name: b, at: n4}]
workload:
  random: {clients: [a], from: 1s, until: 11s, rate: 40/s, keys: 2, size: 5000, mix: {write: 100}}
  script: [{at: 15s, client: b, read: k}]
until: 16s
expect: {all: {happens: [{operation: read, outcome: ok}]}}
