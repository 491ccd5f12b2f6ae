# failed: zookeeper-model
# mutant: zookeeper-read-only-snapshot
# seed: 192
# To repeat the failure, run this file with --seed 192 --mutant zookeeper-read-only-snapshot.
name: zookeeper-read-only-snapshot
about: "a restarted server serves read-only clients from its last snapshot, which is older than what it has served"
source: "Apache ZooKeeper: ZOOKEEPER-3713; this project"
runs:
  main:
    protocol: zookeeper
    parameters: {fuzzFeatures: "read-only,reconnect,close", maxSessionTimeout: "20", readOnly: yes}
    applications: {fuzzer: [ann, bob, kim]}
    cluster:
      nodes: [s1, s2, s3]
      members: [s1, s2, s3]
      tick: 100ms
      disk: {latency: {uniform: [1.116ms, 4.464ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {lognormal: {median: 3.751ms, sigma: 0.556}}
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
      - {at: 0s, links: {corrupt: 19142ppm}, for: 1.013121s}
      - {at: 195.431ms, disk: s2, rot: 1, if-recoverable: true}
      - {at: 195.431ms, crash: s2, keep: all, torn: false, power: false, for: 460.497ms}
      - {at: 216.101ms, partition: {cut: ["leader -> s1", "leader -> s3"]}, for: 388.451ms}
      - {at: 337.532ms, disk: s3, fail-fsync: true}
    until: 2.724s
    deadline: 1s
    check: {}
expect:
  main: {linearizable: any, zookeeper-model: holds, availability: {}, waits: [], happens: []}
