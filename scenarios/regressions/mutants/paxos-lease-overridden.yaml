# failed: lease
# mutant: paxos-lease-overridden
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-lease-overridden.
name: paxos-lease-overridden
about: "a candidate counts its own promise, although the lease it granted the leader has not expired"
source: "Gray, Cheriton: Leases (SOSP 1989), section 2: a lease binds the node that grants it"
runs:
  main:
    protocol: paxos
    parameters: {drift: 1%, lease: "15", proposers: all, reads: lease}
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
      - {name: a1, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: a2, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: b1, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: b2, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: c1, side: n3, timeout: 1s, at: n3, retry: []}
      - {name: c2, side: n3, timeout: 1s, at: n3, retry: []}
    initial: {x: first}
    workload: {script: [{at: 5.140557344s, client: b2, write: x, value: 4.1.1}], random: []}
    timeline:
      - {at: 1s, partition: {cut: ["leader -> a-follower", "a-follower -> leader"]}}
      - {at: 5s, partition: [[leader], [rest]]}
    until: 5.778s
    deadline: 1s
    check: {}
expect: {main: {lease: holds, availability: {}, waits: [], happens: []}}
