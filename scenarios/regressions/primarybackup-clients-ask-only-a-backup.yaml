# seed: 1
#
# Without replication, a backup refers every write to the primary. The liveness check used to blame
# the cluster for a kind of request that no client had sent to the primary.
name: primarybackup-clients-ask-only-a-backup
title: A client sends all its compare-and-set requests to a backup
about: A request that never reaches the primary says nothing about the cluster.
source: sweep primarybackup
protocol: primarybackup
parameters: {replication: none, reads: local}
cluster: {nodes: 2}
clients:
  - {name: a, at: n1}
  - {name: b, at: n2}
workload:
  random:
    - {clients: [a], from: 0s, until: 30s, rate: 2/s, keys: 1, mix: {write: 1}}
    - {clients: [b], from: 0s, until: 30s, rate: 2/s, keys: 1, mix: {cas: 1}}
liveness: {within: 10s}
until: 31s
expect:
  all: {liveness: holds, convergence: any}
