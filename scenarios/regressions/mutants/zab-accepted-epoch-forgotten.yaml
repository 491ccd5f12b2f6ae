# failed: force-order
# mutant: zab-accepted-epoch-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-accepted-epoch-forgotten.
name: zab-accepted-epoch-forgotten
about: "the accepted epoch, which is the vote for a leader, is never written to disk"
source: "Junqueira, Reed and Serafini (DSN 2011), section V: f.p and f.a are kept on stable storage"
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
    workload: {script: [], random: []}
    timeline: []
    until: 206ms
    deadline: 1s
    check: {}
expect: {main: {force-order: holds, availability: {}, waits: [], happens: []}}
