# failed: happens
# seed: 1
#
# A repair needed equal Merkle trees, and an answer before the next tick. With constant writes, or over
# slow links, the replica never answered reads again.
name: quorumstore-repair-never-ends
title: A lost disk is repaired over slow links while clients write
about: The repair must not wait for a moment at which no write is in flight.
protocol: quorumstore
cluster: {nodes: 3}
links: {delay: {uniform: [60ms, 120ms]}}
clients: [{name: a, at: n1}, {name: b, at: n2}, {name: c, at: n1}, {name: d, at: n2}]
workload:
  random: {from: 100ms, until: 3s, rate: 20/s, keys: 20, mix: {write: 1}}
timeline:
  - {at: 500ms, disk: n3, lost: true}
  - {at: 600ms, restart: n3}
until: 3s
expect:
  all: {happens: [{note: synchronized, text: lost data is restored}]}
