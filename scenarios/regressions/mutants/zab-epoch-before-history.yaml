# failed: durability
# mutant: zab-epoch-before-history
# seed: 714
# To repeat the failure, run this file with --seed 714 --mutant zab-epoch-before-history.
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
        - {at: 1.306208415s, client: c1, write: k1, value: 1.0.97}
        - {at: 1.550113422s, client: c3, write: k2, value: 3.0.102}
        - {at: 1.584648881s, client: c2, write: k1, value: 2.0.98}
      random: []
    timeline:
      - {at: 1.281301s, partition: [[n3], [n2, n1]], for: 1.353438s}
      - {at: 2.049711s, flap: [[n3], [n1, n2]], every: 664.789ms, for: 2.975557s}
      - {at: 2.364887s, crash: n2, keep: all, torn: false, power: false, for: 1.207777s}
      - {at: 3.392952s, slow: n3, by: 34.515ms, for: 1.421902s}
      - {at: 3.953667s, crash: n2, keep: all, torn: false, power: true, on-fsync: 3, when: after, for: 3.921178s}
      - {at: 4.35814s, hold: {cut: ["n1 -> n2", "n3 -> n2"]}, for: 1.857537s}
      - {at: 5.628108s, crash: n1, keep: all, torn: false, power: false, for: 1.688739s}
    until: 8.114s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, availability: {}, waits: [], happens: []}}
