# failed: linearizable
# mutant: zab-uptodate-before-applied
# seed: 2
# To repeat the failure, run this file with --seed 2 --mutant zab-uptodate-before-applied.
name: zab-uptodate-before-applied
about: "a follower serves as soon as UPTODATE arrives, before it has applied what is committed"
source: ZOOKEEPER-3023
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "50", reads: sync, snapChunk: "256", snapCount: "20"}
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
      - {name: c1, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: c2, side: n2, timeout: 1s, at: n2, retry: [n3, n1]}
      - {name: c3, side: n3, timeout: 1s, at: n3, retry: [n1, n2]}
      - {name: w1, side: n1, timeout: 500ms, at: n1, retry: []}
      - {name: w2, side: n2, timeout: 500ms, at: n2, retry: []}
      - {name: w3, side: n3, timeout: 500ms, at: n3, retry: []}
    initial: {}
    workload:
      script:
        - {at: 2.648539241s, client: c1, write: k2, value: 1.0.16}
        - {at: 4.740781667s, client: c1, read: k2}
      random: []
    timeline:
      - {at: 2.121893s, crash: n2, keep: all, torn: false, power: false, for: 1.514972s}
      - {at: 3.482301s, crash: n1, keep: all, torn: false, power: false}
    until: 4.841s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
