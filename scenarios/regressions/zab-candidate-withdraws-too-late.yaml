# seed: 1
#
# n3 hears n4's better vote just before it has a quorum for itself. n1 and n2 hear of it just after
# they have elected n3. They used to wait for n3 until initLimit, and then start a new round in which
# the same happened again.
name: zab-candidate-withdraws-too-late
title: A candidate changes its vote after two nodes have elected it
about: A leader must be elected, whatever the delays of the links are.
source: sweep zab
protocol: zab
parameters: {finalizeWait: 0s}
cluster: {nodes: 5, tick: 50ms, disk: {latency: 1ms}}
links: {delay: 10ms}
clients:
  - {name: a, at: n3}
workload:
  script:
    - {at: 4s, client: a, write: k, value: v}
timeline:
  - {at: 0s, links: {delay: 7ms}, between: [n3 -> n4, n4 -> n3]}
  - {at: 0s, links: {delay: 40ms}, between: [n1 -> n4, n4 -> n1, n2 -> n4, n4 -> n2]}
  - {at: 1s, lead: n5}
  - {at: 1900ms, crash: n4}
  - {at: 2s, crash: n5}
  - {at: 2020ms, restart: n4}
until: 5s
expect:
  all:
    happens: [{operation: write, outcome: ok}]
