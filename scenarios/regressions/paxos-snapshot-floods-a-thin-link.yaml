# seed: 1
#
# Each piece of the snapshot takes longer than an election timeout. It was sent again at every tick meanwhile.
name: paxos-snapshot-floods-a-thin-link
title: The only follower needs a snapshot, over a thin link
about: The snapshot must arrive at about the speed of the link.
protocol: paxos
parameters: {snapshot: 10, retain: 0}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms}
clients: [{name: a, at: n1}, {name: b, at: n3}]
workload:
  random: {from: 2s, until: 3s, rate: 30/s, keys: 200, size: 10000, mix: {write: 1}, clients: [a]}
  script: [{at: 13s, client: b, read: x}]
timeline:
  - {at: 51ms, fire: n1, timer: election}
  - {at: 1s, crash: n3, for: 3s}
  - {at: 3500ms, links: {bandwidth: 50KB/s}, between: [n1 -> n3]}
  - {at: 4s, crash: n2}
until: 14s
expect: {all: {happens: [{operation: read, client: b, outcome: ok}]}}
