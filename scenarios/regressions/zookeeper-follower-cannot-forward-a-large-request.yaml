# seed: 1
#
# A follower's link to the leader loses large messages for good. Heartbeats arrive and the other
# servers keep committing, so the model took the ensemble for healthy. It then blamed the follower
# for a large request that never reached the leader.
name: zookeeper-follower-cannot-forward-a-large-request
title: A request that the network keeps from the leader may stay unanswered
source: sweep zookeeper-paxos
protocol: zookeeper-paxos
parameters: {operationsPerEntry: "1", fuzzRate: "8", fuzzFeatures: "reconnect,acl"}
applications: {fuzzer: [ann, bob, kim, lee]}
cluster: {nodes: 3, tick: 400ms}
links: {kind: stream, stream-timeout: 1200ms}
timeline: [{at: 3s, links: {mtu: 1500}, between: [n1 -> leader]}]
until: 40s
expect:
  all: {zookeeper-model: holds}
