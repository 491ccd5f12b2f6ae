# failed: linearizable
# mutant: zab-commit-unmatched
# seed: 4
# To repeat the failure, run this file with --seed 4 --mutant zab-commit-unmatched.
name: zab-commit-unmatched
about: "a follower treats what is committed between NEWLEADER and UPTODATE as applied without applying it"
source: ZOOKEEPER-4394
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
        - {at: 13.925104916s, client: c2, write: k1, value: 2.0.130}
        - {at: 14.908617942s, client: c2, cas: k1, from: 2.0.130, to: 2.0.137}
        - {at: 14.972965593s, client: c1, read: k1}
      random: []
    timeline:
      - {at: 6.901s, crash: a-follower, keep: all, torn: false, power: false}
      - {at: 14.901s, restart: n1}
    until: 15.119s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
