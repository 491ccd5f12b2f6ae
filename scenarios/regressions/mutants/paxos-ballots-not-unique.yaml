# failed: one-value-a-ballot
# mutant: paxos-ballots-not-unique
# seed: 21
# To repeat the failure, run this file with --seed 21 --mutant paxos-ballots-not-unique.
name: paxos-ballots-not-unique
about: "a ballot is a number without the node that made it"
source: "Lamport: The Part-Time Parliament (TOCS 1998), condition B1"
runs:
  one-leader:
    title: "the others forward their requests to the leader"
    protocol: paxos
    parameters: {proposers: leader}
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
        - {at: 295.434927ms, client: c1, delete: x}
        - {at: 320.205894ms, client: c2, delete: y}
      random: []
    timeline: []
    until: 503ms
    deadline: 5s
    check: {}
expect:
  one-leader: {agreement: holds, linearizable: any, availability: {}, waits: [], happens: []}
