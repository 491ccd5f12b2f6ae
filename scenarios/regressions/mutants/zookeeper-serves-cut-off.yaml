# failed: lock
# mutant: zookeeper-serves-cut-off
# seed: 6
# To repeat the failure, run this file with --seed 6 --mutant zookeeper-serves-cut-off.
name: zookeeper-serves-cut-off
about: "a server that has lost its leader keeps its clients connected, so they trust sessions that may have expired"
source: "Apache ZooKeeper 3.9: a follower serves until syncLimit has passed, whatever the session timeouts are"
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
      - {at: 5.5s, partition: {cut: ["s2 -> s1", "s1 -> s2", "s2 -> s3", "s3 -> s2"]}, for: 4s}
    until: 7.602s
    deadline: 1s
    check: {}
expect: {cut: {linearizable: any, lock: holds, availability: {}, waits: [], happens: []}}
