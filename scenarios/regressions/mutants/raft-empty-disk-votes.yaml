# failed: leader-completeness
# mutant: raft-empty-disk-votes
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-empty-disk-votes.
name: raft-empty-disk-votes
about: "a node that has lost its disk votes as if it were starting for the first time"
source: "Ongaro: Consensus (2014), section 3.8; ZOOKEEPER-261"
runs:
  replaced:
    title: "n3 gets an empty disk while n2 lags"
    protocol: raft
    parameters: {}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: datagram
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: c, side: n3, timeout: 1s, at: n3, retry: []}
    initial: {}
    workload:
      script:
        - {at: 2.919693767s, client: a, write: k1, value: 1.0.3}
        - {at: 4.063659532s, client: a, write: k1, value: 1.0.5}
      random: []
    timeline:
      - {at: 3s, partition: [[n1, n3], [n2]], for: 4s}
      - {at: 7s, disk: n3, lost: true}
      - {at: 7.5s, restart: n3}
    until: 8.185s
    deadline: 1s
    check: {}
expect: {replaced: {leader-completeness: holds, availability: {}, waits: [], happens: []}}
