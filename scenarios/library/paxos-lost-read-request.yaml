name: paxos-lost-read-request
title: The cluster works, but does every node?
about: |
  A follower asks the leader how far the log goes before it answers a read. Here one such request
  is lost. A follower that did not repeat it would never answer a read again, while writes and the
  other nodes' reads went on. Termination would hold, because some requests succeed. Progress asks
  each node for each kind of request. Try --mutant paxos-read-index-not-repeated.
source: Ongaro, Consensus (2014), section 6.4; TiKV, pull request 6348

protocol: paxos
parameters: {reads: index}
cluster: {nodes: 3}
clients: [{name: c1, at: n1}, {name: c2, at: n2}, {name: c3, at: n3}]
workload: {random: {from: 2s, until: 28s, rate: 2/s, keys: [x], mix: {read: 3, write: 1}}}
timeline:
  - {at: 3s, links: {loss: 30%}, for: 3s}
until: 30s
liveness: {within: 15s}
swarm: {faults: [links, partition, crash], from: 3s, until: 6s}

expect:
  all:
    linearizable: holds
    liveness: holds
    happens: [{operation: read, outcome: ok, count: ">= 50", phrase: reads are answered}]
