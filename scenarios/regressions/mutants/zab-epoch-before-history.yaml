# failed: durability
# mutant: zab-epoch-before-history
# seed: 813
# To repeat the failure, run this file with --seed 813 --mutant zab-epoch-before-history.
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
        - {at: 2.429191018s, client: c3, write: k1, value: 3.0.97}
        - {at: 2.521823706s, client: c3, write: k1, value: 3.0.98}
      random: []
    timeline:
      - {at: 961.508ms, pause: n3, for: 1.375303s}
      - {at: 992.032ms, crash: n1, keep: all, torn: false, power: false, for: 862.593ms}
      - {at: 1.296515s, partition: [[n2], [n1, n3]], for: 1.44234s}
      - {at: 2.703301s, partition: [[n3], [n2, n1]], for: 1.353438s}
      - {at: 3.103929s, partition: [[n1], [n2, n3]], for: 1.309943s}
      - {at: 3.471711s, flap: [[n3], [n1, n2]], every: 664.789ms, for: 2.975557s}
      - {at: 3.786887s, crash: n2, keep: all, torn: false, power: false, for: 1.207777s}
      - {at: 5.375667s, crash: n2, keep: all, torn: false, power: true, on-fsync: 3, when: after, for: 4.629178s}
      - {at: 5.749985s, pause: n3, for: 2.30444s}
      - {at: 6.949156s, hold: {cut: ["n3 -> n1", "n2 -> n1"]}, for: 2.844881s}
      - {at: 9.121185s, hold: {cut: ["n3 -> n2", "n3 -> n1"]}, for: 1.994757s}
    until: 10.645s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, availability: {}, waits: [], happens: []}}
