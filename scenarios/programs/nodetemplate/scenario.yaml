name: node
title: A key-value store on links that lose, duplicate and reorder messages
protocol: {program: node.wasm, workload: lin-kv, log: true}
cluster: {nodes: 3}
# The delays are longer than the time between two requests of a client, so that duplicates of old
# requests arrive after newer ones.
links:
  delay: {uniform: [1ms, 10ms]}
  loss: 10%
  duplicate: 20%
  reorder: {chance: 20%, delay: {uniform: [10ms, 300ms]}}
timeline:
  - {at: 1s, partition: {isolate: n1}, for: 700ms}
# A sweep also replaces the timeline with random faults.
swarm: {faults: [partition, pause], from: 200ms, until: 2s, every: [100ms, 600ms], last: [50ms, 800ms]}
until: 10s
liveness: {within: 2s}

runs:
  # These clients give up during a partition, and go on with their next request.
  safety:
    clients: [{count: 4, timeout: 500ms}]
    workload: {random: [{until: 4s, rate: 10/s, keys: 1, mix: {read: 2, write: 2, cas: 1}}]}
  # These clients outwait every fault and never retry, so the nodes must. There is no cas, because
  # one that finds another value would count as a failure.
  progress:
    clients: [{count: 3, timeout: 8s}]
    workload: {random: [{until: 4s, rate: 2/s, keys: 1, mix: {read: 1, write: 1}}]}

expect:
  all: {linearizable: holds}
  progress: {stats: {ok-fraction: 100%}}
