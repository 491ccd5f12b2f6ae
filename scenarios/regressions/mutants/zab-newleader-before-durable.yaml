# failed: force-order
# mutant: zab-newleader-before-durable
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-newleader-before-durable.
name: zab-newleader-before-durable
about: "a follower acknowledges NEWLEADER before the history is on its disk"
source: "ZOOKEEPER-3911, ZOOKEEPER-4646"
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
        - {at: 1.747880947s, client: c1, cas: k3, from: 1.0.72, to: 1.0.79}
      random: []
    timeline:
      - {at: 750ms, crash: leader, keep: all, torn: false, power: false}
      - {at: 2.252s, restart: n3}
    until: 2.336s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
