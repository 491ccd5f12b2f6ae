# failed: prefix
# mutant: zab-ring-with-hole
# seed: 596
# To repeat the failure, run this file with --seed 596 --mutant zab-ring-with-hole.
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
        - {at: 2.675234309s, client: c3, cas: k1, from: 3.0.59, to: 3.0.63}
        - {at: 3.465448076s, client: c1, delete: k1}
        - {at: 3.535089914s, client: c3, write: k3, value: 3.0.73}
        - {at: 3.556094052s, client: c1, write: k2, value: 1.0.78}
      random: []
    timeline:
      - {at: 2.009547s, crash: n1, keep: all, torn: false, power: false, for: 1.2529605s}
      - {at: 2.677709831s, hold: {cut: ["n2 -> n1"]}, for: 2.797885s}
      - {at: 3.398752s, edit: n2, peers: [n1, n2], newer: true}
      - {at: 3.398752s, crash: n2, keep: all, torn: false, power: false, for: 517.687ms}
      - {at: 4.434126s, edit: n2}
      - {at: 4.515469s, within: 200ms, hold: {cut: ["leader -> n2", "leader -> n3", "leader -> n1"]}, for: 694.531ms}
      - {at: 5.224360651s, hold: [[n3], [rest]], for: 376.234ms}
    until: 5.736s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
