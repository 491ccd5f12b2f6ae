name: leader-election
title: Three machines elect a leader through ZooKeeper
about: |
  Ann, Bob and Kim can all run a service, but only one may at a time. Each creates a
  numbered ephemeral node in ZooKeeper, and the owner of the oldest node is the leader
  until its session ends (Curator's LeaderLatch; today often a Kubernetes Lease). As long
  as machines only crash or are cut off, there never are two leaders. What a pause does
  is the subject of paused-owners.
source: Apache ZooKeeper, Recipes, Leader Election; Apache Curator, LeaderLatch

protocol: zookeeper
parameters: {ttl: 30, hold: 0}
applications: {lock: [ann, bob, kim], resource: database}
cluster: {nodes: [z1, z2, z3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
topics:
  ZooKeeper solves data consistency: "Curator's LeaderLatch, today often a Kubernetes Lease: through crashes and partitions there is at most one leader, and a new one after a session timeout."
timeline:
  - {at: 0s, crash: [bob, kim]}
  - {at: 1s, restart: bob}
  - {at: 2s, restart: kim}
  - {at: 3s, say: "Ann came first and is the leader: she holds the lock, and keeps it. Bob is next in line, and then Kim."}
  - {at: 4s, crash: ann}
  - at: 4s
    ask: "Ann crashes. When does Bob take over?"
    answer: "After three seconds, when her session has expired. Until then nobody can know that she is gone."
  - {at: 10s, partition: {cut: [bob <-> z1, bob <-> z2, bob <-> z3]}, for: 6s}
  - at: 10s
    ask: "Now Bob loses ZooKeeper, but keeps running. Are there two leaders when Kim takes over?"
    answer: "No. Bob steps down after two seconds without an answer, one second before his session can expire."
  - {at: 18s, say: "There was a leader most of the time, and never two."}
until: 20s
check: {from: 3900ms, cuts: 0, idle: 0}

expect:
  all:
    linearizable: any # the leaders are checked, not what clients see
    lock: holds
    fencing: holds
    happens:
      - {note: acquired, count: 3, phrase: each of the three becomes the leader once}
      - {note: released, node: bob, during: partition, phrase: Bob steps down while he is cut off}
