# seed: 1
#
# n3 needs a snapshot of several hundred parts. With a short election timeout it used to abandon the
# transfer after two lost messages in a row, and so never reached the last part.
name: paxos-snapshot-crosses-a-lossy-link
title: A lagging Paxos node fetches a long snapshot over links that lose messages
about: A few lost parts must not make the transfer start again.
source: sweep paxos
protocol: paxos
parameters: {electionTimeout: "1", part: "100", snapshot: "1", retain: "0"}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 100us, loss: 10%}
clients:
  - {name: a, at: n1}
workload:
  random:
    - {clients: [a], from: 1s, until: 2s, rate: 10/s, keys: 20, size: 2000, mix: {write: 1}}
timeline:
  - {at: 500ms, crash: n3}
  - {at: 3s, restart: n3}
until: 12s
expect:
  all:
    convergence: holds
