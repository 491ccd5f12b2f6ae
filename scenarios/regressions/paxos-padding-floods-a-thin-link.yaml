# failed: happens
# seed: 4
#
# While the leader tested large messages, every heartbeat and every reply carried the padding.
name: paxos-padding-floods-a-thin-link
title: The leadership moves three times, with large writes on thin links
about: The links must carry the requests.
protocol: bootstrap-paxos
parameters: {electionTimeout: 20}
cluster: {nodes: 3, members: 3, tick: 100ms}
links: {delay: 200us, kind: stream, stream-timeout: 5s}
clients:
  - {name: a, side: n1, at: n1, timeout: 18000ms, count: 4}
  - {name: b, side: n2, at: n2, timeout: 18000ms, count: 4}
  - {name: c, side: n3, at: n3, timeout: 18000ms, count: 4}
workload:
  random:
  - {from: 40s, until: 100s, rate: 10/m, keys: 200, size: 20000, mix: {write: 1, read: 1}}
timeline:
  - {at: 25000ms, lead: n1}
  - {at: 37000ms, links: {delay: {uniform: [700us, 1000us]}, bandwidth: 40000B/s}, between: [n1 <-> n2, n1 <-> n3, n2 <-> n3]}
  - {at: 50000ms, lead: n2}
  - {at: 63000ms, lead: n3}
  - {at: 76000ms, lead: n1}
until: 100s
expect:
  all:
    happens: [{operation: write, outcome: ok, count: ">= 50"}]
