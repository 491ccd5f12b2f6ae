# failed: durability
# mutant: zab-epoch-before-history
# seed: 1304
# To repeat the failure, run this file with --seed 1304 --mutant zab-epoch-before-history.
name: zab-epoch-before-history
about: "a follower writes the leader's epoch as its current one before the leader's history"
source: "ZOOKEEPER-4643, ZOOKEEPER-4785"
runs:
  main:
    protocol: zab
    parameters: {reads: sync}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 5ms]}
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
    workload:
      script:
        - {at: 1.668539851s, client: c1, write: k3, value: 1.0.28}
        - {at: 1.746356532s, client: c1, write: k3, value: 1.0.29}
        - {at: 2.194581553s, client: c1, write: k3, value: 1.0.33}
      random: []
    timeline:
      - {at: 1s, partition: [[n2], [n1, n3]], for: 1.913908s}
      - {at: 2.022831s, partition: {cut: ["leader -> n1", "leader -> n2"]}, for: 2.456098s}
      - {at: 3.217477s, partition: [[n2, n1], [n3]], for: 2.586224s}
      - {at: 3.406047929s, partition: [[n2], [rest]], for: 991.169ms}
      - {at: 4.401636838s, crash: n1, keep: all, torn: false, power: true, for: 1.764755s}
      - {at: 6.126147877s, crash: n2, keep: all, torn: false, power: false, for: 5.607ms}
    until: 6.567s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, availability: {}, waits: [], happens: []}}
