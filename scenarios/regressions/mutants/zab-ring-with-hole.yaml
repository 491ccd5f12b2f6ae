# failed: prefix
# mutant: zab-ring-with-hole
# seed: 3
# To repeat the failure, run this file with --seed 3 --mutant zab-ring-with-hole.
name: zab-ring-with-hole
about: "a leader leaves out one of the committed transactions that a follower lacks"
source: ZOOKEEPER-4925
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
        - {at: 672.751322ms, client: c1, delete: k1}
        - {at: 1.080162858s, client: c3, cas: k1, from: 3.0.27, to: 3.0.29}
      random: []
    timeline:
      - {at: 566.084ms, hold: {cut: ["n3 -> n1"]}, for: 1.198103s}
      - {at: 1.764187s, crash: n3, keep: all, torn: false, power: false, for: 701.456ms}
      - {at: 2.187184353s, hold: {cut: ["n3 -> n2", "n1 -> n2"]}, for: 1.076301s}
      - {at: 3.074533s, disk: n2, older: 692.884ms, if-recoverable: true}
      - {at: 3.447013s, restart: n2}
    until: 3.694s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
