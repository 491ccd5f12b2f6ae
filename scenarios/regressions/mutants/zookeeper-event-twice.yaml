# failed: watch-once
# mutant: zookeeper-event-twice
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-event-twice.
name: zookeeper-event-twice
about: "a server reports a deletion twice: once for the data watch and once for the child watch"
source: "Apache ZooKeeper's DataTree, which has two watch managers and must skip in the second the watchers that the first has notified"
runs:
  crash:
    title: "the client that holds the lock crashes"
    protocol: zookeeper
    parameters: {ttl: "20"}
    applications: {lock: [ann, bob, kim]}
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
      - {name: c1, side: s1, timeout: 2s, at: s1, retry: []}
      - {name: c2, side: s2, timeout: 2s, at: s2, retry: []}
      - {name: c3, side: s3, timeout: 2s, at: s3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 695ms
    deadline: 1s
    check: {}
expect:
  crash:
    linearizable: any
    lock: holds
    watch-once: holds
    availability: {}
    waits: []
    happens: []
