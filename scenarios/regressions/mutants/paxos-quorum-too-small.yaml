# failed: agreement
# mutant: paxos-quorum-too-small
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-quorum-too-small.
name: paxos-quorum-too-small
about: "a quorum is any set of nodes with twice its size at least n-1"
source: "a classic of student solutions: 2*acks >= n-1"
runs:
  without-backoff:
    title: "each starts again at once when it is refused"
    protocol: paxos
    parameters: {electionTimeout: "60", proposers: all}
    cluster: {nodes: [n1, n2, n3], tick: 200ms, disk: {latency: {constant: 500µs}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 200µs}
      client-loss: 0ppm
      delay: {constant: 2ms}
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
        - {at: 1s, client: c1, write: x, value: "from n1"}
        - {at: 1.001s, client: c2, write: x, value: "from n2"}
      random: []
    timeline: []
    until: 1.021s
    deadline: 5s
    check: {}
expect: {without-backoff: {linearizable: any, availability: {}, waits: [], happens: []}}
