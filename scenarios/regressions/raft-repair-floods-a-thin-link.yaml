# seed: 1
#
# The node asked again at every election timeout, and the votes of its only peer waited behind all the replies.
name: raft-repair-floods-a-thin-link
title: A damaged node fetches large entries over a thin link
about: An entry is not sent again while it may be on the way.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
clients: [{name: a, at: n3}]
workload:
  random: {from: 1s, until: 2s, rate: 20/s, keys: 100, size: 40000, mix: {write: 100}}
timeline:
  - {at: 2500ms, links: {bandwidth: 10KB/s}}
  - {at: 2500ms, crash: [n1, n2]}
  - {disk: n1, rot: 4}
  - {at: 3s, restart: n1}
until: 30s
expect: {all: {happens: [{note: leading, count: 2}]}}
