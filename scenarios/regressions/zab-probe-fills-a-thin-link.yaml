# seed: 1
#
# The aborted synchronization makes the leader test its links. It used to pad every ping, which took 320 KB/s, and to step down.
name: zab-probe-fills-a-thin-link
title: A follower fails during its synchronization, and the links are thin
about: A test of the links must not depose a leader whose links work.
protocol: zab
cluster: {nodes: 3, tick: 100ms}
clients: [{name: a, at: n3}]
workload:
  random: {from: 1s, until: 2s, rate: 40/s, keys: 100, size: 5000, mix: {write: 100}}
timeline:
  - {at: 900ms, crash: n1}
  - {at: 2500ms, links: {bandwidth: 50KB/s}}
  - {at: 2500ms, restart: n1}
  - {at: 3s, pause: n1}
until: 8s
expect: {all: {happens: [{note: leading, count: 1}]}}
