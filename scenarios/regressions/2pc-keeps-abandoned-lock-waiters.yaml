# failed: bounded-cost
# seed: 1
#
# A key stayed locked while its coordinator was away. Each request of a client made the coordinator forget the
# one before, but the participant kept all of them in its queue for the lock.
name: 2pc-keeps-abandoned-lock-waiters
title: Abandoned requests wait for a lock for ever
about: A participant must drop a waiting request that its coordinator has forgotten.
protocol: twopc
parameters: {ranges: "h,p", snapshot_every: 40}
cluster: {nodes: 3, tick: 20ms}
links: {delay: 2ms}
clients: [{name: a, at: n1}, {name: c, at: n2, timeout: 200ms}]
initial: {ann: 1000, kim: 1000}
workload:
  script: [{at: 1s, client: a, transfer: {from: ann, to: kim, amount: 1}}]
  random: {clients: [c], from: 2s, until: 60s, rate: 5/s, keys: [kim], mix: {read: 1}}
timeline: [{at: 900ms, on: {send: Vote, node: n2}, within: 1s, crash: n1}]
until: 60s
expect:
  all: {bounded-cost: holds}
