# failed: takeover-decided
# seed: 1
#
# The check still waited for a decision on a copy that no server offered any more.
name: zookeeper-offer-of-a-copy-is-withdrawn
title: An operator removes the only copy of ZooKeeper's data before the others have heard of it
about: Without a copy there is nothing to decide.
protocol: zookeeper
applications: {web: ann}
cluster: {nodes: [n1, n2, n3]}
clients: [{name: a, at: ann}]
workload: {script: [{at: 8s, client: a, write: x, value: 1}, {at: 9s, client: a, read: x}]}
timeline:
  - {at: 0s, edit: n1, parameters: {copyZxid: 7}}
  - {at: 0s, partition: {isolate: n1}, for: 2s}
  - {at: 1s, edit: n1}
  - {at: 1s, crash: n1, for: 2s}
until: 40s
expect:
  all: {linearizable: holds}
