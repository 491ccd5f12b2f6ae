# failed: linearizable
# mutant: quorumstore-hint-counts
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant quorumstore-hint-counts.
name: quorumstore-hint-counts
about: "a hint on a fallback node counts for W although the quorum is strict"
source: "Cassandra's consistency level ANY, where QUORUM is meant; DeCandia et al.: Dynamo, 2007, section 4.6"
runs:
  strict:
    title: "only owners count, and one side waits"
    protocol: quorumstore
    parameters:
      conflicts: logical
      "handoff_after": "1"
      "handoff_every": "5"
      n: "3"
      r: "2"
      sloppy: off
      "sync_every": "4"
      timeout: "8"
      w: "2"
      writeback: on
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {constant: 200µs}
      client-loss: 0ppm
      delay: {constant: 10ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: left, side: left, timeout: 2s, at: n1, retry: []}
      - {name: right, side: right, timeout: 2s, at: n4, retry: []}
      - {name: reader, side: right, timeout: 2s, at: n5, retry: []}
    initial: {x: empty}
    workload:
      script:
        - {at: 311ms, client: right, write: x, value: eggs}
        - {at: 708ms, client: reader, read: x}
      random: []
    timeline:
      - {at: 336ms, partition: [[n1, n2], [n3, n4, n5]]}
      - {at: 708ms, heal: all}
    until: 744ms
    deadline: 1s
    check: {}
expect: {strict: {linearizable: holds, availability: {}, waits: [], happens: []}}
