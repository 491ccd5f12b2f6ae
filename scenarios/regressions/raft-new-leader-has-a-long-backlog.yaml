# seed: 1
#
# n1 appends entries faster than it replicates them, restarts, and is elected again. It can commit
# nothing before n2 has all of them and the no-op, which takes longer than the commit timeout. It used
# to step down although n2 advanced, and each of its terms lengthened the log.
name: raft-new-leader-has-a-long-backlog
title: A new Raft leader needs seconds to replicate the entries of earlier terms
about: A leader whose followers are catching up must not step down for want of a commit.
source: sweep raft
protocol: raft
parameters: {batch: "1", pipeline: "1"}
cluster: {nodes: 2, tick: 50ms}
links: {delay: 20ms}
clients:
  - {name: a, at: n1, timeout: 5ms}
  - {name: b, at: n1}
workload:
  random:
    - {clients: [a], from: 2s, until: 3s, rate: 150/s, keys: 1, mix: {write: 1}}
    - {clients: [a], from: 3s, until: 12s, rate: 20/s, keys: 1, mix: {write: 1}}
  script:
    - {at: 11s, client: b, read: k1}
timeline:
  - {at: 1s, lead: n1}
  - {at: 3s, crash: n1}
  - {at: 3100ms, restart: n1}
until: 12s
expect:
  all:
    happens: [{operation: read, outcome: ok}]
