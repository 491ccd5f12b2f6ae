# seed: 1
#
# The lease that the successor had granted kept it from starting a ballot. It then forgot the handover, and any node
# could win the election that followed.
name: paxos-successor-waits-for-the-lease
title: Leadership is transferred while a lease runs
about: The node that the operator has named must be the next leader.
protocol: paxos
parameters: {reads: lease}
cluster: {nodes: 5, tick: 100ms}
links: {delay: 2ms}
clients: [{name: a, at: n1}]
timeline:
  - {at: 51ms, fire: n1, timer: election}
  - {at: 2s, lead: n3}
until: 3s
expect: {all: {happens: [{note: leading, node: n3}]}}
