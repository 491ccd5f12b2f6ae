# failed: force-order
# mutant: zab-fsync-error-ignored
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-fsync-error-ignored.
name: zab-fsync-error-ignored
about: "a node goes on after a failed fsync, with transactions in memory that its log has lost"
source: ZOOKEEPER-4882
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
        - {at: 504.017185ms, client: c2, write: k3, value: 2.0.1}
        - {at: 543.968667ms, client: c3, write: k2, value: 3.0.1}
        - {at: 673.938754ms, client: c1, write: k1, value: 1.0.3}
        - {at: 828.227284ms, client: c3, write: k1, value: 3.0.4}
        - {at: 902.731909ms, client: c1, write: k1, value: 1.0.5}
        - {at: 929.888478ms, client: c2, cas: k2, to: 2.0.5}
        - {at: 938.796639ms, client: c3, write: k1, value: 3.0.5}
      random: []
    timeline: []
    until: 957ms
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
