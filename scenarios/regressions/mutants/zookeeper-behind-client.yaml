# failed: single-system-image
# mutant: zookeeper-behind-client
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-behind-client.
name: zookeeper-behind-client
about: "a server resumes a session although the client may have seen a newer zxid than the server has"
source: "Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 4.4"
runs:
  stale:
    title: "reads without sync"
    protocol: zookeeper
    parameters: {reads: local}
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
    workload: {script: [{at: 449.942005ms, client: b, write: x, value: 2.0.183}], random: []}
    timeline:
      - {at: 281ms, partition: {cut: ["s1 -> s2", "s2 -> s1", "s1 -> s3", "s3 -> s1"]}, for: 500ms}
      - {at: 581ms, crash: s3, keep: all, torn: false, power: false}
    until: 691ms
    deadline: 1s
    check: {}
expect: {stale: {single-system-image: holds, availability: {}, waits: [], happens: []}}
