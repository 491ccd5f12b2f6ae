# failed: lease-grant
# mutant: paxos-lease-replaced
# seed: 2
# To repeat the failure, run this file with --seed 2 --mutant paxos-lease-replaced.
name: paxos-lease-replaced
about: "a heartbeat, even a late one of a former leader, ends the lease that was granted to another node"
source: "an earlier version of this package; sofa-jraft #25"
runs:
  leases:
    title: "two nodes forget that they have granted a lease"
    protocol: paxos
    parameters: {drift: 1%, lease: "15", reads: lease}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [3.594ms, 14.376ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {lognormal: {median: 1.068ms, sigma: 0.831}}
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
      - {at: 66.736ms, crash: n2, keep: all, torn: false, power: false, for: 107.551ms}
    until: 246ms
    deadline: 1s
    check: {}
expect: {leases: {lease: holds, lease-grant: holds, availability: {}, waits: [], happens: []}}
