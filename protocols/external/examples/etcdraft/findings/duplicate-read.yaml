# failed: linearizable
# seed: 352
# To repeat the failure, run this file with --seed 352.
name: duplicate-read
runs:
  main:
    protocol: etcdraft
    parameters:
      async: on
      checkQuorum: off
      deferSnapshots: off
      electionTick: "5"
      joint: off
      reads: index
      removal: off
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [1.875ms, 3.75ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [291µs, 8.75ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 50000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n2, timeout: 175ms, at: n2, retry: []}
      - {name: c2, side: n3, timeout: 175ms, at: n3, retry: []}
      - {name: c3, side: n4, timeout: 350ms, at: n3, retry: []}
      - {name: c4, side: n5, timeout: 175ms, at: n1, retry: []}
      - {name: c5, side: n1, timeout: 87.5ms, at: n1, retry: []}
      - {name: probe1, side: n1, timeout: 700ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 700ms, at: n2, retry: [n2, n2, n1]}
      - {name: probe3, side: n3, timeout: 700ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 700ms, at: n3, retry: []}
      - {name: probe5, side: n5, timeout: 700ms, at: n1, retry: [n2, n3]}
    initial: {}
    workload:
      script:
        - {at: 492.387366ms, client: c5, read: k10}
        - {at: 737.632251ms, client: c1, read: k9}
        - {at: 880.439642ms, client: c5, write: k7, value: 5.0.32}
        - {at: 895.609308ms, client: c1, read: k7}
      random: []
    timeline:
      - {at: 375ms, within: 1µs, hold: [[leader], [rest]], copy: true, for: 687.668ms}
      - {at: 536.148ms, within: 1µs, partition: [[leader], [rest]], for: 526.519ms}
    until: 1.09s
    max-steps: 1169800
    deadline: 250ms
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
