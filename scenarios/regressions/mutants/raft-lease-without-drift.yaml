# failed: lease
# mutant: raft-lease-without-drift
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-lease-without-drift.
name: raft-lease-without-drift
about: "a leader relies on its lease for a whole election timeout, ignoring clock drift"
source: "Ongaro: Consensus (2014), section 6.4.1"
runs:
  main:
    protocol: raft
    parameters: {drift: 30%, electionTimeout: "10", reads: lease}
    cluster:
      nodes: [n1, n2, n3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks:
        n1: {skew: 0s, drift: 300000ppm}
        n2: {skew: 0s, drift: 300000ppm}
        n3: {skew: 0s, drift: 300000ppm}
    links:
      kind: datagram
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 300ms, at: n1, retry: []}
      - {name: b, side: n2, timeout: 300ms, at: n2, retry: []}
      - {name: c, side: n3, timeout: 300ms, at: n3, retry: []}
    initial: {x: first}
    workload: {script: [], random: []}
    timeline:
      - {at: 1.5s, clock: leader, drift: "-300000ppm"}
      - {at: 2.5s, partition: [[leader], [rest]], for: 3s}
    until: 3.373s
    deadline: 1s
    check: {}
expect: {main: {lease: holds, availability: {}, waits: [], happens: []}}
