# seed: 1
#
# The primary n1 loses power, and n2 takes over in term 2. When n1 returned, it used to claim term 3
# at once, and n2 discarded the write that it had acknowledged meanwhile.
name: primarybackup-rebooted-primary-erases-its-successor
title: A primary returns after a backup has taken over
about: It must follow its successor, which it can reach.
source: a report on semi-synchronous replication
protocol: primarybackup
parameters: {replication: sync, wait: alive, takeover: timeout}
cluster: {nodes: 2}
links: {delay: 10ms}
clients: [{name: a, at: n1}, {name: b, at: n2}]
workload:
  script:
    - {at: 1s, client: b, write: x, value: 1}
    - {at: 7s, client: b, write: x, value: 2}
    - {at: 12s, client: a, read: x}
    - {at: 13s, client: b, read: x}
timeline:
  - {at: 2s, crash: n1, power: true, for: 8s}
until: 15s
expect:
  all: {linearizable: holds, convergence: holds}
