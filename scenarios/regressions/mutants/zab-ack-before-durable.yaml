# failed: durability
# mutant: zab-ack-before-durable
# seed: 8
# To repeat the failure, run this file with --seed 8 --mutant zab-ack-before-durable.
name: zab-ack-before-durable
about: "a follower acknowledges transactions before they are on its disk"
source: "Apache ZooKeeper with forceSync=no, or a write cache that lies about fsync"
runs:
  main:
    protocol: zab
    parameters: {reads: sync}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [2.934ms, 11.736ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {lognormal: {median: 3.725ms, sigma: 0.542}}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: [n3, n1]}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: [n1, n2]}
    initial: {}
    workload: {script: [{at: 792.434406ms, client: c2, write: k3, value: 2.0.38}], random: []}
    timeline:
      - {at: 508.144ms, disk: n1, slow: 268.818ms, for: 1.014386s}
      - {at: 508.144ms, disk: n2, slow: 77.819ms, for: 1.014386s}
      - {at: 855.162ms, crash: n1, keep: 0, torn: false, power: false, for: 667.368ms}
      - {at: 855.162ms, crash: n2, keep: 0, torn: false, power: false, for: 667.368ms}
      - {at: 855.162ms, crash: n3, keep: all, torn: false, power: false}
    until: 1.976s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, availability: {}, waits: [], happens: []}}
