# failed: lease
# mutant: paxos-lease-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-lease-forgotten.
name: paxos-lease-forgotten
about: "a restarted node has forgotten that it granted a lease, and helps to elect another leader"
source: "Gray, Cheriton: Leases (SOSP 1989), section 2: after a crash the longest lease is waited for"
runs:
  leases:
    title: "two nodes forget that they have granted a lease"
    protocol: paxos
    parameters: {drift: 1%, lease: "15", reads: lease}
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
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 750ms, partition: [[leader], [rest]], for: 4s}
      - {at: 760ms, crash: a-follower, keep: all, torn: false, power: false}
      - {at: 760ms, crash: a-follower, keep: all, torn: false, power: false}
      - {at: 800ms, restart: n1}
      - {at: 800ms, restart: n2}
    until: 1.224s
    deadline: 1s
    check: {}
expect: {leases: {lease: holds, availability: {}, waits: [], happens: []}}
