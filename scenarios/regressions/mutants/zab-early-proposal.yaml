# failed: zab-total-order
# mutant: zab-early-proposal
# seed: 194
# To repeat the failure, run this file with --seed 194 --mutant zab-early-proposal.
name: zab-early-proposal
about: "a leader sends proposals to learners that have not acknowledged its epoch, and they log them"
source: "Junqueira, Reed and Serafini (DSN 2011), section V: who is in Q; two readings of the paper"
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
        - {at: 1.818760992s, client: c1, write: k3, value: 1.0.92}
        - {at: 1.866418892s, client: c2, write: k1, value: 2.0.101}
      random: []
    timeline:
      - {at: 1.073s, crash: leader, keep: all, torn: false, power: false}
      - {at: 1.858s, restart: n3}
    until: 1.896s
    deadline: 1s
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
