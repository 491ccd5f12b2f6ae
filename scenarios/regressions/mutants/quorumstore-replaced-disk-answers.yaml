# failed: linearizable
# mutant: quorumstore-replaced-disk-answers
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant quorumstore-replaced-disk-answers.
name: quorumstore-replaced-disk-answers
about: "a replica whose lost disk was replaced by an empty one tells readers that there is no value"
source: "Cassandra nodes replaced with auto_bootstrap off; Gifford: Weighted voting for replicated data, 1979"
runs:
  one:
    title: "one disk is replaced, while the replica that knows the write is cut off"
    protocol: quorumstore
    parameters: {conflicts: logical, n: "3", r: "2", "sync_every": "50", w: "2", writeback: on}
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
      - {name: writer, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: reader, side: n3, timeout: 1s, at: n3, retry: []}
    initial: {V: old}
    workload:
      script:
        - {at: 2s, client: writer, write: V, value: new}
        - {at: 3.85s, client: reader, read: V}
      random: []
    timeline:
      - {at: 1s, partition: [[n1, n2], [n3]], for: 2s}
      - {at: 3s, disk: n2, lost: true}
      - {at: 3s, partition: [[n1], [n2, n3]], for: 2.35s}
      - {at: 3.2s, restart: n2}
    until: 3.933s
    deadline: 1s
    check: {}
expect: {one: {linearizable: holds, availability: {}, waits: [], happens: []}}
