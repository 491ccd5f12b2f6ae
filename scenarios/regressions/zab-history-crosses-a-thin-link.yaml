# seed: 1
#
# The leader heard nothing from a follower that was receiving its history, and gave up after initLimit.
name: zab-history-crosses-a-thin-link
title: The only follower needs three seconds to receive what it has missed
about: Synchronization may take any time as long as it makes progress.
protocol: zab
cluster: {nodes: 3, tick: 100ms}
clients: [{name: a, at: n3}]
workload:
  random: {from: 1s, until: 2s, rate: 40/s, keys: 100, size: 5000, mix: {write: 100}}
timeline:
  - {at: 900ms, crash: n1}
  - {at: 2500ms, links: {bandwidth: 50KB/s}}
  - {at: 2500ms, restart: n1}
  - {at: 3s, crash: n2}
until: 9s
expect: {all: {happens: [{note: synchronized, count: 3}, {note: leading, count: 1}]}}
