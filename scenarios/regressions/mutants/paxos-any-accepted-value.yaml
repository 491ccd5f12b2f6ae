# failed: p2c
# mutant: paxos-any-accepted-value
# seed: 41
# To repeat the failure, run this file with --seed 41 --mutant paxos-any-accepted-value.
name: paxos-any-accepted-value
about: "a candidate proposes any accepted value, not that of the highest ballot"
source: "Lamport: Paxos Made Simple (2001), section 2.2; a classic of student solutions"
runs:
  without-backoff:
    title: "each starts again at once when it is refused"
    protocol: paxos
    parameters: {backoff: off, electionTimeout: "60", proposers: all}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [2.072ms, 8.288ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 200µs}
      client-loss: 0ppm
      delay: {uniform: [7.91ms, 20.417ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2.5s, at: n1, retry: [n1]}
      - {name: c2, side: n2, timeout: 2.5s, at: n2, retry: [n2]}
    initial: {}
    workload:
      script:
        - {at: 158.959727ms, client: c1, write: x, value: 1.0.1}
        - {at: 242.004187ms, client: c2, delete: x}
        - {at: 313.22113ms, client: c1, delete: y}
      random: []
    timeline:
      - {at: 100ms, crash: n2, keep: all, torn: false, power: false, for: 108.915846ms}
    until: 412ms
    deadline: 5s
    check: {}
expect:
  without-backoff: {linearizable: any, liveness: any, availability: {}, waits: [], happens: []}
