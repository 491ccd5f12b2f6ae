# seed: 1
#
# The backup n2 learns that an entry is committed, and takes over while that entry is still being
# written to its disk. It used to apply entries only when its commit index rose again, so it never
# finished its recovery and served no client.
name: primarybackup-takes-over-before-its-fsync-returns
title: A backup takes over before a committed entry is on its disk
about: The new primary must apply that entry, and then serve clients.
source: sweep primarybackup
protocol: primarybackup
parameters: {replication: async, takeover: timeout, takeover_after: "2"}
cluster: {nodes: 2, tick: 50ms}
clients: [{name: a, at: n1}, {name: b, at: n2}]
workload:
  script:
    - {at: 1s, client: a, write: x, value: 1}
    - {at: 1020ms, client: a, write: x, value: 2}
    - {at: 4s, client: b, write: x, value: 3}
timeline:
  - {at: 900ms, disk: n2, slow: 500ms, for: 1s}
  - {at: 1100ms, pause: n1, for: 2s}
until: 8s
liveness: {within: 5s}
expect:
  all: {convergence: holds}
