# failed: promise
# mutant: paxos-promise-not-persisted
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-promise-not-persisted.
name: paxos-promise-not-persisted
about: "an acceptor promises a ballot that is not on its disk, and forgets it in a crash"
source: "Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1 (disks that forget)"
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
      loss: 0ppm
      duplicate: 0ppm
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
    workload: {script: [], random: []}
    timeline:
      - {at: 766ms, crash: n2, keep: all, torn: false, power: false, for: 1s}
      - {at: 766ms, crash: n3, keep: all, torn: false, power: false}
    until: 2.021s
    deadline: 2s
    check: {}
expect: {three-nodes: {promise: holds, availability: {}, waits: [], happens: []}}
