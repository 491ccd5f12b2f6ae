# failed: prefix
# seed: 1795
# To repeat the failure, run this file with --seed 1795.
name: unsynced-term
runs:
  main:
    protocol: etcdraft
    parameters:
      async: on
      deferSnapshots: off
      electionTick: "5"
      preVote: on
      reads: index
      removal: off
      stepDown: off
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [937µs, 1.875ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 125ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [145µs, 4.375ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n3, timeout: 75ms, at: n3, retry: [n3, n3, n4]}
      - {name: c2, side: n4, timeout: 900ms, at: n4, retry: []}
      - {name: c3, side: n1, timeout: 300ms, at: n1, retry: [n1]}
      - {name: c4, side: n2, timeout: 900ms, at: n2, retry: []}
      - {name: c5, side: n3, timeout: 150ms, at: n3, retry: []}
      - {name: c6, side: n4, timeout: 150ms, at: n4, retry: [n4, n4]}
      - {name: probe1, side: n1, timeout: 600ms, at: n1, retry: [n2, n3, n4]}
      - {name: probe2, side: n2, timeout: 600ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 600ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 600ms, at: n4, retry: [n1, n2, n3]}
    initial: {}
    workload:
      script:
        - {at: 715.151203ms, client: c3, write: k2, value: 3.0.4}
        - {at: 1.221600299s, client: c4, write: k2, value: 4.0.5}
      random: []
    timeline:
      - {at: 375ms, disk: n3, hung: true, for: 415.93ms}
      - {at: 375ms, within: 1µs, crash: leader, keep: all, torn: false, power: false, for: 11.034ms}
      - {at: 667.147468ms, partition: [[n2], [rest]], for: 415.93ms}
      - {at: 790.929ms, crash: n3, keep: 0, torn: false, power: false, for: 49.043ms}
      - {at: 790.929ms, partition: [[n1], [rest]], for: 854.088ms}
    until: 1.275s
    max-steps: 821760
    deadline: 250ms
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
