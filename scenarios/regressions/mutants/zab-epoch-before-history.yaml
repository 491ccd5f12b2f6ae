# failed: durability
# mutant: zab-epoch-before-history
# seed: 1342
# To repeat the failure, run this file with --seed 1342 --mutant zab-epoch-before-history.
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
        - {at: 1.103148953s, client: c1, write: k3, value: 1.0.20}
        - {at: 1.161024817s, client: c3, write: k1, value: 3.0.25}
        - {at: 1.238242595s, client: c3, cas: k3, from: 3.0.18, to: 3.0.26}
      random: []
    timeline:
      - {at: 1s, partition: [[n3, n1], [n2]], for: 1.083961s}
      - {at: 2.083961s, crash: n3, keep: all, torn: false, power: true, for: 2.048015s}
      - {at: 2.828797s, crash: n2, keep: all, torn: false, power: false, for: 1.023287s}
      - {at: 3.285968s, hold: {cut: ["n3 -> n1", "n2 -> n1"]}, for: 2.0133s}
      - {at: 3.459913s, partition: {cut: ["n3 -> n2"]}, for: 1.082621s}
      - {at: 4.332752s, partition: [[n3], [n2, n1]], for: 1.80763175s}
      - {at: 4.440434s, hold: {cut: ["n1 -> n3", "n1 -> n2"]}, for: 3.072180375s}
      - {at: 6.992667s, crash: n2, keep: all, torn: false, power: true, on-fsync: 3, when: after, for: 2.133178s}
      - {at: 8.242185s, hold: {cut: ["n3 -> n2", "n3 -> n1"]}, for: 1.994757s}
    until: 9.684s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
