# seed: 1
#
# A session keeps an error in place of a result above 64 kB. The checks used to take that for a wrong
# cached reply, and the answer to the retry for a breach of the protocol's contract.
name: paxos-result-too-large-for-a-retry
title: A client retries a read whose result was too large to be kept
about: The outcome of the retry is unknown, and nothing is violated.
source: sweep paxos
protocol: paxos
parameters: {reads: log}
links: {delay: 1ms}
clients:
  - {name: a, at: n1}
  - {name: b, at: n2, timeout: 200ms, retry: [n1]}
workload:
  random:
    - {clients: [a], from: 2s, until: 3s, rate: 3/s, keys: [k], size: 70000, mix: {write: 1}}
  script:
    - {at: 4s, client: b, read: k}
timeline:
  - {at: 1s, lead: n1}
  - {at: 3990ms, partition: {cut: [n1 -> n2]}, for: 300ms}
until: 6s
expect:
  all:
    exactly-once: holds
    happens: [{operation: read, outcome: info}]
