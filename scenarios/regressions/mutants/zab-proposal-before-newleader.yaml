# failed: liveness
# mutant: zab-proposal-before-newleader
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-proposal-before-newleader.
name: zab-proposal-before-newleader
about: "a follower acknowledges the proposals of its history before NEWLEADER"
source: ZOOKEEPER-4685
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
        - {at: 325.977496ms, client: c1, cas: k3, from: 1.0.32, to: 1.0.38}
        - {at: 9.146231832s, client: c1, cas: k3, from: 1.0.150, to: 1.0.168}
        - {at: 10.489316321s, client: c1, cas: k2, from: 1.0.177, to: 1.0.181}
        - {at: 11.755653094s, client: c1, cas: k2, from: 1.0.183, to: 1.0.195}
      random: []
    timeline:
      - {at: 582ms, crash: leader, keep: all, torn: false, power: false}
      - {at: 2.082s, restart: n3}
    until: 12.332s
    deadline: 1s
    liveness: {within: 10s}
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
