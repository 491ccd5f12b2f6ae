# failed: linearizable
# seed: 213
# To repeat the failure, run this file with --seed 213.
name: removed-leader
runs:
  main:
    protocol: etcdraft
    parameters:
      async: off
      checkQuorum: off
      deferSnapshots: off
      electionTick: "7"
      preVote: off
      reads: index
      removal: on
      stepDown: off
    cluster:
      nodes: [n1, n2, n3, n4, n5, n6]
      members: [n1, n2, n3, n4]
      tick: 50ms
      disk: {latency: {uniform: [145µs, 4.375ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1.4s
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [937µs, 1.875ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 100ms, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 400ms, at: n2, retry: [n3, n4, n5, n6, n1]}
      - {name: c3, side: n3, timeout: 200ms, at: n3, retry: [n4, n5, n6, n1, n2]}
      - {name: c4, side: n4, timeout: 200ms, at: n4, retry: [n5, n6, n1, n2, n3]}
      - {name: c5, side: n5, timeout: 1.2s, at: n5, retry: []}
      - {name: c6, side: n6, timeout: 100ms, at: n6, retry: []}
      - {name: probe1, side: n1, timeout: 800ms, at: n1, retry: [n1, n1, n6]}
      - {name: probe2, side: n2, timeout: 800ms, at: n2, retry: [n3, n4, n5, n6, n1]}
      - {name: probe3, side: n3, timeout: 800ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 800ms, at: n4, retry: []}
      - {name: probe5, side: n5, timeout: 800ms, at: n5, retry: [n6, n1, n2, n3, n4]}
      - {name: probe6, side: n6, timeout: 800ms, at: n6, retry: [n1, n2, n3, n4, n5]}
    initial: {}
    workload:
      script:
        - {at: 1.058876464s, client: c6, write: k2, value: 6.0.12}
        - {at: 1.185271607s, client: c3, read: k2}
      random: []
    timeline:
      - {at: 512.896ms, reconfigure: {members: [n5], min-members: 1}}
      - {at: 659.943ms, within: 350ms, partition: [[leader], [rest]], for: 383.657ms}
    until: 1.186s
    max-steps: 2247520
    deadline: 350ms
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
