# failed: linearizable
# seed: 10
# To repeat the failure, run this file with --seed 10.
name: long-lease
runs:
  main:
    protocol: etcdraft
    parameters:
      async: off
      checkQuorum: on
      deferSnapshots: off
      electionTick: "7"
      preVote: on
      reads: lease
      removal: off
      stepDown: off
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [416µs, 12.5ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 350ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [416µs, 12.5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 50000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 550ms, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 550ms, at: n2, retry: [n2]}
      - {name: c3, side: n3, timeout: 275ms, at: n3, retry: []}
      - {name: c4, side: n4, timeout: 550ms, at: n4, retry: [n1, n4]}
      - {name: c5, side: n1, timeout: 275ms, at: n1, retry: [n2, n3, n4]}
      - {name: c6, side: n2, timeout: 275ms, at: n2, retry: []}
      - {name: c7, side: n3, timeout: 550ms, at: n3, retry: []}
      - {name: c8, side: n4, timeout: 1.65s, at: n4, retry: [n4]}
      - {name: probe1, side: n1, timeout: 1.1s, at: n1, retry: [n2, n3, n4]}
      - {name: probe2, side: n2, timeout: 1.1s, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 1.1s, at: n3, retry: [n4, n3]}
      - {name: probe4, side: n4, timeout: 1.1s, at: n4, retry: [n4, n4, n3]}
    initial: {}
    workload:
      script:
        - {at: 42.666692ms, client: c8, read: k1}
        - {at: 102.576111ms, client: c8, write: k1, value: 8.1.1}
        - {at: 1.802541363s, client: c6, read: k1}
      random: []
    timeline:
      - {at: 1.313703s, within: 1µs, partition: [[leader], [rest]], for: 1.419509s}
    until: 1.804s
    max-steps: 978880
    deadline: 350ms
    check: {}
expect: {main: {convergence: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
