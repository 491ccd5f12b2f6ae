# failed: linearizable
# mutant: paxos-leader-ends-sessions
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-leader-ends-sessions.
name: paxos-leader-ends-sessions
about: "a leader, deposed or not, ends sessions on its own instead of through the log"
source: "etcd #12528, #15247: a deposed leader still revokes leases"
runs:
  lease:
    title: "the leader holds a lease and need not ask"
    protocol: paxos
    parameters: {reads: lease}
    cluster: {nodes: [n1, n2, n3], tick: 200ms, disk: {latency: {constant: 1ms}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 1ms}
      client-loss: 0ppm
      delay: {constant: 40ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: w1, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: w2, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: w3, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: a1, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: a2, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: a3, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: b1, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: b2, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: b3, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: c1, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: c2, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: c3, side: n3, timeout: 3s, at: n3, retry: []}
    initial: {x: first}
    workload:
      script:
        - {at: 3.070085926s, client: w2, write: x, value: 2.0.1}
        - {at: 3.174643921s, client: w1, write: x, value: 1.0.1}
        - {at: 3.273010092s, client: a1, read: x}
        - {at: 3.375994697s, client: c3, read: x}
      random: []
    timeline: []
    until: 3.45s
    deadline: 2s
    check: {}
expect:
  lease:
    agreement: holds
    lease: holds
    linearizable: holds
    availability: {}
    waits: []
    happens: []
