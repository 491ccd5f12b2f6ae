# failed: force-order
# mutant: zab-snap-in-memory
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-snap-in-memory.
name: zab-snap-in-memory
about: "a follower adopts a snapshot that it was sent, but does not write it to disk"
source: ZOOKEEPER-3642
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "4", reads: sync, snapChunk: "512", snapCount: "8"}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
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
      - {name: near, side: voters, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: other, side: voters, timeout: 2s, at: n2, retry: [n3, n1]}
      - {name: far, side: observers, timeout: 2s, at: n3, retry: []}
      - {name: farther, side: observers, timeout: 2s, at: n1, retry: []}
    initial: {}
    workload:
      script:
        - {at: 781.731237ms, client: near, cas: k2, from: 1.0.64, to: 1.0.73}
        - {at: 1.270734073s, client: near, cas: k3, from: 1.0.72, to: 1.0.79}
        - {at: 1.374346514s, client: near, cas: k3, from: 1.0.79, to: 1.0.80}
        - {at: 2.229891057s, client: near, cas: k3, from: 1.0.89, to: 1.0.91}
        - {at: 3.180682606s, client: near, cas: k3, from: 1.0.102, to: 1.0.103}
      random: []
    timeline:
      - {at: 615ms, crash: n2, keep: all, torn: false, power: false, for: 3.283s}
    until: 3.935s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
