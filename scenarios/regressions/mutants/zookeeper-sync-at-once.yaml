# failed: linearizable
# mutant: zookeeper-sync-at-once
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-sync-at-once.
name: zookeeper-sync-at-once
about: "a server answers a sync without asking the leader"
source: "Apache ZooKeeper: ZOOKEEPER-1675, ZOOKEEPER-2136"
runs:
  sync:
    title: "reads with sync"
    protocol: zookeeper
    parameters: {}
    applications: {web: [ann, bob, kim]}
    cluster:
      nodes: [s1, s2, s3]
      members: [s1, s2, s3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: ann, timeout: 2s, at: ann, retry: []}
      - {name: b, side: bob, timeout: 2s, at: bob, retry: []}
      - {name: k, side: kim, timeout: 2s, at: kim, retry: []}
    initial: {}
    workload:
      script:
        - {at: 446.770668ms, client: a, write: x, value: 1.0.28}
        - {at: 488.343258ms, client: k, read: x}
      random: []
    timeline:
      - {at: 457ms, partition: {cut: ["s2 -> s1", "s1 -> s2", "s2 -> s3", "s3 -> s2"]}, for: 700ms}
    until: 496ms
    deadline: 1s
    check: {}
expect:
  sync: {linearizable: holds, single-system-image: holds, availability: {}, waits: [], happens: []}
