# failed: agreement
# mutant: paxos-own-value-proposed
# seed: 1183
# To repeat the failure, run this file with --seed 1183 --mutant paxos-own-value-proposed.
name: paxos-own-value-proposed
about: "a candidate proposes its own value, ignoring what the promises report"
source: "Lamport: Paxos Made Simple (2001), section 2.2: invariant P2c forbids this"
runs:
  three-nodes:
    title: "three nodes; the leader crashes, and is cut off"
    protocol: paxos
    parameters:
      alpha: "16"
      electionTimeout: "2"
      part: "512"
      prevote: off
      retain: "5"
      snapshot: "30"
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
      delay: {uniform: [1ms, 20ms]}
      loss: 80000ppm
      duplicate: 30000ppm
      reorder: {chance: 100000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a1, side: n1, timeout: 300ms, at: n1, retry: [n2, n3]}
      - {name: a2, side: n1, timeout: 300ms, at: n1, retry: [n2, n3]}
      - {name: b1, side: n2, timeout: 300ms, at: n2, retry: [n3, n1]}
      - {name: b2, side: n2, timeout: 300ms, at: n2, retry: [n3, n1]}
      - {name: c1, side: n3, timeout: 300ms, at: n3, retry: [n1, n2]}
      - {name: c2, side: n3, timeout: 300ms, at: n3, retry: [n1, n2]}
    initial: {}
    workload:
      script:
        - {at: 2.04672395s, client: a2, write: k3, value: 2.0.1}
        - {at: 2.049268397s, client: b2, cas: k3, to: 4.0.1}
        - {at: 2.116429281s, client: a1, read: k3}
        - {at: 2.155631113s, client: c2, write: k1, value: 6.0.1}
        - {at: 2.179895557s, client: b1, write: k2, value: 3.0.1}
      random: []
    timeline:
      - {at: 2.194s, partition: [[leader], [rest]], for: 3s}
    until: 2.593s
    deadline: 2s
    check: {}
expect:
  three-nodes:
    agreement: holds
    durability: holds
    linearizable: holds
    prefix: holds
    availability: {}
    waits: []
    happens: []
