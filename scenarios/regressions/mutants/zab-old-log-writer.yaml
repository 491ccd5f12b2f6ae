# failed: prefix
# mutant: zab-old-log-writer
# seed: 22
# To repeat the failure, run this file with --seed 22 --mutant zab-old-log-writer.
name: zab-old-log-writer
about: "the log writer keeps running in the next role, and writes after TRUNC"
source: ZOOKEEPER-4712
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "50", reads: sync, snapChunk: "256", snapCount: "20"}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [977µs, 3.908ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [6.026ms, 17.319ms]}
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
    workload: {script: [{at: 1.328106649s, client: c3, write: k1, value: 3.0.13}], random: []}
    timeline:
      - {at: 1s, hold: [[n3], [rest]], for: 1.329291s}
      - {at: 2.329291s, crash: n3, keep: all, torn: false, power: false, on-fsync: 3, when: after, for: 515.511ms}
    until: 2.996s
    deadline: 1s
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
