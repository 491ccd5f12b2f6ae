# seed: 1
#
# The users of a web server time out while it is cut off from ZooKeeper. The web server used to keep
# all their writes, and to start them together when it had reconnected. They conflicted with each
# other and were retried, so that every new request waited behind them until it timed out too.
name: zookeeper-client-drops-abandoned-commands
title: A web server reconnects after its users have abandoned many writes
about: A new request must not wait for commands whose users have given up.
source: sweep zookeeper
protocol: zookeeper
parameters: {operationsPerEntry: "1"}
applications: {web: [web1]}
cluster: {nodes: 3, tick: 50ms}
links: {kind: stream, delay: 10ms}
clients:
  - {name: a, at: web1, timeout: 50ms}
  - {name: b, at: web1, timeout: 500ms}
workload:
  random:
    - {clients: [a], from: 1s, until: 3s, rate: 20/s, keys: 1, mix: {write: 1}}
  script:
    - {at: 5s, client: b, read: k1}
timeline:
  - {at: 1s, partition: {isolate: web1}, for: 2s}
until: 6s
expect:
  all:
    happens: [{operation: read, outcome: ok}]
