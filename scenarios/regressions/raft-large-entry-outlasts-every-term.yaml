# seed: 3
#
# The entry always arrived in a later term, and two leaders took turns at sending it.
name: raft-large-entry-outlasts-every-term
title: An entry needs ten election timeouts to cross a link
about: The timeouts must grow until a leader gets the large entries committed. Later writes must succeed.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [1ms, 3ms]}, bandwidth: 100KB/s}
clients: [{name: a, at: n1, timeout: 10s}, {name: b, at: n2, timeout: 10s}, {name: c, at: n3, timeout: 10s}, {name: p, at: n1, timeout: 1s}]
workload:
  random:
    - {from: 5s, until: 6s, clients: [a, b, c], rate: 1/s, keys: 2, size: 500000, mix: {write: 100}}
    - {from: 5s, until: 58s, clients: [p], rate: 1/s, keys: 200, mix: {write: 100}}
timeline: [{at: 2s, lead: n2}]
until: 60s
expect:
  all:
    happens: [{operation: write, client: p, outcome: ok, count: ">= 10"}]
