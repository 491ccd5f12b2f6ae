# failed: prefix
# mutant: zab-memory-kept
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-memory-kept.
name: zab-memory-kept
about: "a node keeps its state across an election, and does not apply the end of its log"
source: ZOOKEEPER-2845
runs:
  main:
    protocol: zab
    parameters: {reads: sync}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [60µs, 240µs]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {lognormal: {median: 1.954ms, sigma: 0.580}}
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
    workload: {script: [{at: 1.729819203s, client: c1, delete: k3}], random: []}
    timeline:
      - {at: 995.101ms, disk: n3, fail-fsync: true}
      - {at: 1.967378s, restart: n3}
    until: 3.778s
    deadline: 1s
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
