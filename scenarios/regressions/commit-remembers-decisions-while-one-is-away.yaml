# failed: bounded-cost
# seed: 1
#
# One transaction waited for n3, which had crashed. The coordinator's watermark could not pass it, so n1 and
# n2 remembered the decisions on all later transactions.
name: commit-remembers-decisions-while-one-is-away
title: Two participants remember every decision while the third is away
about: A transaction that waits for an absent participant must not keep the others from being forgotten.
protocol: twopc
parameters: {ranges: "h,p", vote_timeout: 2, snapshot_every: 40}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 5ms}
clients: [{name: a, at: n1}, {name: b, at: n1}]
initial: {ann: 1000, kim: 1000, yan: 1000, ivy: 1000}
workload:
  random:
    - {clients: [a], from: 1s, until: 3s, rate: 2/s, keys: [ivy, yan], mix: {transfer: 1}}
    - {clients: [b], from: 4s, until: 38s, rate: 4/s, keys: [ann, kim], mix: {transfer: 1}}
timeline:
  - {at: 1s, on: {send: Vote, node: n3}, within: 2s, crash: n3}
until: 40s
expect:
  all: {bounded-cost: holds}
