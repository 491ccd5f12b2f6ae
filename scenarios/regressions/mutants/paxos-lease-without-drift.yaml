# failed: lease
# mutant: paxos-lease-without-drift
# seed: 2
# To repeat the failure, run this file with --seed 2 --mutant paxos-lease-without-drift.
name: paxos-lease-without-drift
about: "a leader relies on its lease for as long as it was granted, ignoring clock drift"
source: "Gray, Cheriton: Leases (SOSP 1989), section 5: clock drift"
runs:
  within-the-bound:
    title: "the leader's clock is wrong by exactly the drift bound"
    protocol: paxos
    parameters: {drift: 10%, lease: "5", reads: lease}
    cluster:
      nodes: [n1, n2, n3, n4]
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
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: r1, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: r2, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: r3, side: n3, timeout: 1s, at: n3, retry: []}
      - {name: r4, side: n4, timeout: 1s, at: n4, retry: []}
      - {name: r5, side: n5, timeout: 1s, at: n1, retry: []}
      - {name: w1, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: w2, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: w3, side: n3, timeout: 1s, at: n3, retry: []}
      - {name: w4, side: n4, timeout: 1s, at: n4, retry: []}
      - {name: w5, side: n5, timeout: 1s, at: n2, retry: []}
    initial: {x: first}
    workload: {script: [], random: []}
    timeline:
      - {at: 625ms, clock: leader, drift: "-100000ppm"}
      - {at: 1.375s, partition: [[leader], [rest]], for: 5s}
    until: 2.379s
    deadline: 1s
    check: {}
expect: {within-the-bound: {lease: holds, availability: {}, waits: [], happens: []}}
