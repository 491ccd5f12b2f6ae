# seed: 1
#
# Proposals and forwarded writes were sent again while they still waited in a link, until it carried little else.
name: raft-resends-into-full-links
title: Clients offer ten times what the links carry
about: The links carry 100 writes in five seconds. Most of that must be achieved, under one leader.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [1ms, 3ms]}, bandwidth: 100KB/s}
clients:
  - {name: a, at: n1, timeout: 5s, count: 20}
  - {name: b, at: n3, timeout: 5s, count: 20}
workload:
  random: {from: 2s, until: 7s, rate: 5/s, keys: 200, size: 5000, mix: {write: 1}}
timeline: [{at: 51ms, fire: n2, timer: election}]
until: 7s
expect:
  all:
    happens: [{operation: write, outcome: ok, count: ">= 80"}, {note: leading, count: 1}]
