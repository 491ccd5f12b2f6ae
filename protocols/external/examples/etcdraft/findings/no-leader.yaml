# failed: liveness
# seed: 225
# To repeat the failure, run this file with --seed 225.
name: no-leader
runs:
  main:
    protocol: etcdraft
    parameters:
      async: off
      checkQuorum: off
      deferSnapshots: off
      electionTick: "5"
      joint: on
      preVote: off
      reads: index
      removal: off
      retain: "0"
      snapshot: "10"
      stepDown: off
      uncommittedBytes: "200"
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2]
      tick: 50ms
      disk: {latency: {uniform: [250µs, 7.5ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [583µs, 17.5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n4, timeout: 225ms, at: n4, retry: []}
      - {name: c2, side: n1, timeout: 225ms, at: n1, retry: [n2, n3, n4]}
      - {name: c3, side: n2, timeout: 450ms, at: n2, retry: [n3, n4, n1]}
      - {name: c4, side: n3, timeout: 450ms, at: n3, retry: []}
      - {name: probe1, side: n1, timeout: 900ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 900ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 900ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 900ms, at: n4, retry: [n1, n2, n3]}
    initial: {}
    workload:
      script:
        - {at: 613.594229ms, client: c4, read: k1}
        - {at: 701.091464ms, client: c4, write: k1, value: 4.0.6}
        - {at: 16.901231536s, client: probe3, read: k1}
        - {at: 17.640913293s, client: probe3, read: k1}
        - {at: 18.585625641s, client: probe3, read: k1}
      random: []
    timeline:
      - {at: 1.500738s, reconfigure: {members: [n3], min-members: 1}}
      - {at: 1.578714s, partition: [[n1], [rest]], for: 420.584ms}
      - {at: 1.749661s, reconfigure: {members: [n1, n4], min-members: 1}}
    until: 32.283s
    max-steps: 802400
    deadline: 250ms
    liveness: {within: 30s}
    check: {}
expect: {main: {convergence: holds, availability: {}, waits: [], happens: []}}
