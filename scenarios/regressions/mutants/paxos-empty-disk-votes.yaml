# failed: agreement
# mutant: paxos-empty-disk-votes
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-empty-disk-votes.
name: paxos-empty-disk-votes
about: "a node whose disk was lost votes with the empty one as if it were its first"
source: "ZOOKEEPER-261; Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1"
runs:
  replaced:
    title: "n3 gets an empty disk while n2 lags"
    protocol: paxos
    parameters: {alpha: "8", retain: "5", snapshot: "20"}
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
        - {at: 2.779259414s, client: a, write: k2, value: 1.0.15}
        - {at: 3.616022708s, client: b, write: k2, value: 2.0.21}
      random: []
    timeline:
      - {at: 625ms, partition: [[n1, n3], [n2]], for: 3.164s}
      - {at: 3.789s, disk: n3, lost: true}
      - {at: 3.789s, partition: [[n1], [n2, n3]], for: 7s}
      - {at: 4.289s, restart: n3}
    until: 4.355s
    deadline: 1s
    check: {}
expect: {replaced: {agreement: holds, availability: {}, waits: [], happens: []}}
