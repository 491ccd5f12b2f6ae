name: zookeeper-read-only
title: A restarted server serves what it had committed, or nothing
about: |
  In read-only mode a server without a leader serves stale data, but never older data than
  it has served before. After a restart it knows neither whether the end of its log was
  committed nor whether it had applied more than it had written, unless it has sealed the
  log while it was idle. All servers crash twice, first while idle and then during writes,
  and each time one of them comes back alone.
source: "Apache ZooKeeper: ZOOKEEPER-704, ZOOKEEPER-3713"

protocol: zookeeper
applications: {fuzzer: [ann, bob, kim]}
parameters: {maxSessionTimeout: 20, readOnly: "yes", fuzzFeatures: "read-only,reconnect,close"}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
timeline:
  - {at: 0s, say: "Ann, Bob and Kim send random requests, and accept read-only servers."}
  - {at: 2s, pause: [ann, bob, kim], for: 600ms}
  - {at: 2500ms, crash: [s1, s2, s3]}
  - {at: 2600ms, restart: s1}
  - {at: 2600ms, say: "s1 finds its log sealed. After 2 s without a leader it serves all of it."}
  - {at: 6s, restart: [s2, s3]}
  - {at: 8s, crash: [s1, s2, s3]}
  - {at: 8100ms, restart: s1}
  - at: 8100ms
    ask: "This time s1 serves nothing. Why does it not serve its whole log, as ZooKeeper does?"
    answer: "The last writes in it may never have been committed, and the next leader may discard them."
  - {at: 12s, restart: [s2, s3]}
until: 15s
swarm: {faults: [crash, pause, slow, disk, partition, links], from: 1s, until: 12s}

expect:
  all:
    zookeeper-model: holds
    linearizable: any # there are no clients of keys; the model checks the fuzzers' results
    happens: [{note: leading, count: ">= 3", phrase: the ensemble forms three times}]
