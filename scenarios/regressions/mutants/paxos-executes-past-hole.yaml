# failed: prefix
# mutant: paxos-executes-past-hole
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-executes-past-hole.
name: paxos-executes-past-hole
about: "a learner that lacks a slot continues with the next"
source: "van Renesse, Altinbuken: Paxos Made Moderately Complex (2015), section 2.1: slot_out forbids this"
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
        - {at: 348.294913ms, client: a2, cas: k2, to: 2.0.5}
        - {at: 377.988783ms, client: b1, cas: k1, from: 3.0.4, to: 3.0.5}
      random: []
    timeline: []
    until: 417ms
    deadline: 2s
    check: {}
expect: {three-nodes: {agreement: holds, prefix: holds, availability: {}, waits: [], happens: []}}
