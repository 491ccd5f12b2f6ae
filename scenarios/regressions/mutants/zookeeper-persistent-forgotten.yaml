# failed: watch-all
# mutant: zookeeper-persistent-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-persistent-forgotten.
name: zookeeper-persistent-forgotten
about: "a server to which a client reconnects does not restore its persistent watches"
source: "Apache ZooKeeper: ZOOKEEPER-1416, which introduced SetWatches2"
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
        - {at: 305.561397ms, client: b, read: x}
        - {at: 373.625836ms, client: a, cas: x, to: 1.0.3}
        - {at: 399.205044ms, client: b, read: x}
      random: []
    timeline: []
    until: 413ms
    deadline: 1s
    check: {}
expect:
  sync: {linearizable: holds, single-system-image: holds, availability: {}, waits: [], happens: []}
