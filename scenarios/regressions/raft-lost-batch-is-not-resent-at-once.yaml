# seed: 1
#
# A link loses a large entry and delivers the small one behind it, which the follower rejects. The
# leader used to probe and resend both at once, again and again at the speed of the network.
name: raft-lost-batch-is-not-resent-at-once
title: A link keeps losing one batch of a Raft leader's pipeline
about: Rejection, probe and retransmission must not become a message storm.
source: sweep raft
protocol: raft
parameters: {batch: "1"}
links: {delay: 20us}
clients:
  - {name: a, at: n1}
  - {name: b, at: n1}
workload:
  random:
    - {clients: [a], from: 4s, until: 5s, rate: 5/s, keys: 1, size: 2000, mix: {write: 1}}
    - {clients: [b], from: 4s, until: 5s, rate: 5/s, keys: 1, mix: {write: 1}}
timeline:
  - {at: 3s, lead: n1}
  - {at: 3900ms, links: {mtu: 1500}, between: [n1 -> n3]}
until: 7s
max-steps: 5000
expect:
  all:
    no-failure: holds
