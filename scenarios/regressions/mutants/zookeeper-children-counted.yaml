# failed: sequence
# mutant: zookeeper-children-counted
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-children-counted.
name: zookeeper-children-counted
about: "a sequential znode gets its parent's number of children as its number, so the numbers of deleted znodes are reused"
source: "Apache ZooKeeper: Programmer's Guide, Sequence Nodes: the counter is kept by the parent"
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
    until: 160ms
    deadline: 1s
    check: {}
expect: {crash: {linearizable: any, sequence: holds, availability: {}, waits: [], happens: []}}
