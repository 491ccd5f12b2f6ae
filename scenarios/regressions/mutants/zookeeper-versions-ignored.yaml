# failed: linearizable
# mutant: zookeeper-versions-ignored
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-versions-ignored.
name: zookeeper-versions-ignored
about: "a server ignores the expected versions in the operations of a multi"
source: "Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 2.2: conditional updates"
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
        - {at: 382.404549ms, client: b, write: y, value: 2.0.21}
        - {at: 417.023369ms, client: k, write: y, value: 3.0.24}
        - {at: 434.189937ms, client: b, cas: y, from: 2.0.21, to: 2.0.22}
        - {at: 563.027462ms, client: k, read: y}
      random: []
    timeline: []
    until: 589ms
    deadline: 1s
    check: {}
expect:
  sync: {linearizable: holds, single-system-image: holds, availability: {}, waits: [], happens: []}
