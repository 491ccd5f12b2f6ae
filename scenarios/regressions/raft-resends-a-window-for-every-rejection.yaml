# failed: liveness
# seed: 1
#
# The link to n3 lost one large batch. Each rejection of a later one made the leader send a whole window again.
name: raft-resends-a-window-for-every-rejection
title: A Raft leader does not flood a link that loses large messages
about: The rate of messages to a follower must stay near that of the heartbeats, although one of its entries never arrives.
protocol: raft
parameters: {batch: 1}
clients: [{name: a, at: n1}]
workload:
  random:
    - {from: 2s, until: 3s, rate: 2/s, keys: [large], mix: {write: 1}, size: 400}
    - {from: 3s, until: 4s, rate: 20/s, keys: [small], mix: {write: 1}}
    - {from: 63s, until: 70s, rate: 2/s, keys: [small], mix: {write: 1}}
timeline:
  - {at: 1s, lead: n1}
  - {at: 2s, between: [n1 -> n3], links: {mtu: 300}, for: 60s}
until: 75s
liveness: {within: 10s}
expect:
  all: {liveness: holds}
