# failed: watch-first
# mutant: zookeeper-event-late
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-event-late.
name: zookeeper-event-late
about: "a server sends a watch event after responses that already show the change"
source: "Apache ZooKeeper: Programmer's Guide, What ZooKeeper Guarantees about Watches"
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
    workload: {script: [{at: 253.34479ms, client: b, write: y, value: 2.0.1}], random: []}
    timeline: []
    until: 282ms
    deadline: 1s
    check: {}
expect: {sync: {single-system-image: holds, availability: {}, waits: [], happens: []}}
