# seed: 1
#
# With w=1 a write leaves the window at once. Each was then sent to the other replicas several times.
name: quorumstore-repeats-answered-writes
title: A burst of large writes needs no other replica
about: The links carry the burst in two seconds, so a read that needs them must succeed after four.
protocol: quorumstore
parameters: {w: 1, conflicts: lww}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms, bandwidth: 320KB/s}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 1300ms, rate: 500/s, keys: 4, size: 4000, mix: {write: 100}}
  script: [{at: 5s, client: a, read: x}]
until: 6s
expect: {all: {happens: [{operation: read, outcome: ok}]}}
