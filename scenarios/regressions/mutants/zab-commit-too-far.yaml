# failed: prefix
# mutant: zab-commit-too-far
# seed: 1318
# To repeat the failure, run this file with --seed 1318 --mutant zab-commit-too-far.
name: zab-commit-too-far
about: "a leader announces everything it has proposed as committed, with COMMIT and UPTODATE"
source: "Junqueira, Reed and Serafini (DSN 2011), section V: COMMIT-LD; two readings of the paper"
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
        - {at: 1.014512081s, client: c3, delete: k2}
        - {at: 1.121172589s, client: c1, write: k2, value: 1.0.27}
        - {at: 2.313617043s, client: c3, write: k2, value: 3.0.40}
      random: []
    timeline:
      - {at: 630.027ms, disk: n1, slow: 171.877ms, for: 1.369736s}
      - {at: 630.027ms, disk: n2, slow: 221.209ms, for: 1.369736s}
      - {at: 630.027ms, disk: n3, slow: 198.537ms, for: 1.369736s}
      - {at: 1.319065s, crash: n1, keep: 0, torn: false, power: false, for: 680.698ms}
      - {at: 1.319065s, crash: n2, keep: 0, torn: false, power: false, for: 680.698ms}
      - {at: 1.319065s, crash: n3, keep: 0, torn: false, power: false, for: 680.698ms}
    until: 2.32s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, availability: {}, waits: [], happens: []}}
