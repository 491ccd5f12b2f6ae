# seed: 1
name: lease-outlasts-late-renewal
title: A renewal that has only been sent does not extend a lease
about: |
  The response to one of Ann's renewals is late, and her next renewal is lost. She restarted
  the timer of her lease when she sent that one, and so still held the lock when Bob, who had
  seen no change for a whole timeout, took it over.
source: generated run
protocol: raft
parameters: {ttl: 30, hold: 0}
applications: {lock: [ann, bob]}
cluster: {nodes: 1, tick: 100ms}
links: {delay: 1ms}
timeline:
  - {at: 0s, crash: bob, for: 2s}
  - {at: 3s, hold: {cut: [n1 -> ann]}, for: 1700ms}
  - {at: 3s, on: {send: ServiceResponse, to: ann}, within: 1s, partition: {cut: [ann -> n1]}, for: 10s}
until: 15s
expect:
  all: {linearizable: any, lock: holds}
