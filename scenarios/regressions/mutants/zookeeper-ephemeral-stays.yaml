# failed: ephemeral
# mutant: zookeeper-ephemeral-stays
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-ephemeral-stays.
name: zookeeper-ephemeral-stays
about: "an ephemeral znode outlives its session"
source: "Apache ZooKeeper: ZOOKEEPER-1208, ZOOKEEPER-2355"
runs:
  cut:
    title: "clients are cut off, and stop in time"
    protocol: zookeeper
    parameters: {hold: "25", ttl: "20"}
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
    timeline:
      - {at: 5s, partition: [[s1, s2, s3], [ann, bob, kim]], for: 4s}
    until: 9.05s
    deadline: 1s
    check: {}
expect:
  cut: {ephemeral: holds, linearizable: any, lock: holds, availability: {}, waits: [], happens: []}
