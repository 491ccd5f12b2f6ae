# failed: bounded-cost
# seed: 1
#
# The coordinator n1 does not force its End records. It lost one in a crash, after its watermark had let
# n2 forget the transaction. n1 then repeated the decision for ever, because n2 did not acknowledge it.
# The watermark stood still, so the participants could forget no later transaction.
name: 2pc-repeats-a-forgotten-decision
title: A coordinator repeats a decision that the participants have forgotten
about: A participant must acknowledge the decision on a transaction that it has forgotten.
protocol: twopc
parameters: {ranges: "h,p", vote_timeout: 2, snapshot_every: 40}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 5ms}
clients: [{name: a, at: n1}]
initial: {kim: 1000, zoe: 1000}
workload:
  random: {from: 1s, until: 38s, rate: 4/s, keys: [kim, zoe], mix: {transfer: 1}}
timeline:
  - {at: 2s, on: {send: Vote}, within: 1s, crash: n1, keep: 0, for: 100ms}
until: 40s
expect:
  all: {bounded-cost: holds}
