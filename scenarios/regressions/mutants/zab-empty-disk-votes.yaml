# failed: durability
# mutant: zab-empty-disk-votes
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-empty-disk-votes.
name: zab-empty-disk-votes
about: "a node whose disk was replaced by an empty one votes as if its cluster had just begun"
source: ZOOKEEPER-261
runs:
  one:
    title: "n2 lags, n3's disk is replaced, n1 is down for a moment"
    protocol: zab
    parameters: {}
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: [n3, n1]}
    initial: {}
    workload: {script: [{at: 1.282s, client: a, write: x, value: new}], random: []}
    timeline:
      - {at: 657ms, crash: n2, keep: all, torn: false, power: false, for: 1.875s}
      - {at: 2.032s, disk: n3, lost: true}
      - {at: 2.032s, crash: n1, keep: all, torn: false, power: false}
      - {at: 2.532s, restart: n3}
    until: 3.021s
    deadline: 1s
    check: {}
expect: {one: {durability: holds, availability: {}, waits: [], happens: []}}
