# seed: 1
#
# The network duplicates and reorders messages while n3 receives a snapshot of many chunks. The leader
# used to answer every late request with another chunk, so the number of messages grew exponentially.
name: raft-snapshot-chunks-are-duplicated
title: A snapshot crosses a link that duplicates and reorders messages
about: The transfer must finish without a message storm.
source: sweep raft
protocol: raft
parameters: {chunk: "64", retain: "0", snapshot: "1"}
cluster: {nodes: 3, tick: 300ms}
links: {delay: {uniform: [100us, 4ms]}, duplicate: 40%, reorder: 40%}
clients: [{name: a, at: n1}]
workload:
  random:
    - {clients: [a], from: 1s, until: 3s, rate: 10/s, keys: 20, size: 2000, mix: {write: 1}}
timeline:
  - {at: 0s, crash: n3}
  - {at: 0s, lead: n1}
  - {at: 5s, restart: n3}
until: 25s # The 1,876 chunks take a round trip of about 8 ms each.
max-steps: 30000
expect:
  all: {convergence: holds}
