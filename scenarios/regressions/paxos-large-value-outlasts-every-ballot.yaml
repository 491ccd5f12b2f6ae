# seed: 1
#
# Heartbeats waited behind a value for longer than the election timeout, and each new leader sent the value again.
name: paxos-large-value-outlasts-every-ballot
title: A value needs two election timeouts to cross a link
about: The timeouts must grow until a leader gets the large values chosen. Later writes must succeed.
protocol: paxos
cluster: {nodes: 3, tick: 100ms}
links: {delay: 2ms, bandwidth: 100KB/s}
clients:
  - {name: a, at: n1, timeout: 2s}
  - {name: c, at: n2, timeout: 2s}
  - {name: d, at: n3, timeout: 2s}
  - {name: b, at: n2, timeout: 2s}
workload:
  random:
    - {from: 3s, until: 3500ms, clients: [a, c, d], rate: 6/s, keys: 20, size: 100000, mix: {write: 1}}
    - {from: 25s, until: 27s, clients: [b], rate: 5/s, keys: 20, mix: {write: 1}}
until: 28s
expect:
  all:
    happens: [{operation: write, client: b, outcome: ok, count: ">= 5"}]
