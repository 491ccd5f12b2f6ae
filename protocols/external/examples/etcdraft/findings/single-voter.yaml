# failed: linearizable
# seed: 2925
# To repeat the failure, run this file with --seed 2925.
name: single-voter
runs:
  main:
    protocol: etcdraft
    parameters:
      async: on
      checkQuorum: on
      deferSnapshots: off
      electionTick: "5"
      preVote: on
      reads: index
      removal: off
    cluster:
      nodes: [n1, n2]
      members: [n1]
      tick: 50ms
      disk: {latency: {uniform: [750µs, 7.5ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1.75ms, 17.5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 112.5ms, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 450ms, at: n2, retry: [n2, n2]}
      - {name: c3, side: n1, timeout: 225ms, at: n1, retry: [n2]}
      - {name: c4, side: n2, timeout: 450ms, at: n2, retry: [n1]}
      - {name: c5, side: n1, timeout: 1.35s, at: n1, retry: []}
      - {name: probe1, side: n1, timeout: 900ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 900ms, at: n2, retry: []}
    initial: {}
    workload:
      script:
        - {at: 294.713329ms, client: c4, read: k12}
        - {at: 473.103275ms, client: c4, read: k9}
        - {at: 694.811504ms, client: c4, write: k7, value: 4.0.5}
        - {at: 829.326608ms, client: c5, write: k6, value: 5.0.6}
        - {at: 1.318158603s, client: c4, read: k6}
        - {at: 1.850111199s, client: c4, write: k7, value: 4.0.11}
        - {at: 3.534744792s, client: c5, read: k7}
      random: []
    timeline:
      - {at: 486.599723ms, hold: [[n1], [rest]], for: 1s}
      - {at: 694.752ms, hold: {cut: ["n2 -> n1"]}, for: 1s}
      - {at: 1.627806s, hold: [[n1], [rest]], for: 1s}
      - {at: 2.515015s, disk: n1, slow: 155.352ms, for: 426.686ms}
      - {at: 2.880992s, disk: n1, full: true, for: 248.193ms}
      - {at: 3.129185s, restart: n1}
    until: 3.551s
    max-steps: 739920
    deadline: 250ms
    check: {}
expect: {main: {convergence: holds, availability: {}, waits: [], happens: []}}
