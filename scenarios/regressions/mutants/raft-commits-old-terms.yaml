# failed: leader-completeness
# mutant: raft-commits-old-terms
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-commits-old-terms.
name: raft-commits-old-terms
about: "a leader commits an entry of an earlier term as soon as a majority has it"
source: "Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), figure 8"
runs:
  main:
    protocol: raft
    parameters: {batch: "1", electionTimeout: "50", pipeline: "1", prevote: off}
    cluster: {nodes: [n1, n2, n3], tick: 100ms, disk: {latency: {constant: 1ms}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {constant: 10ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {x: old}
    workload: {script: [{at: 650ms, client: a, write: x, value: new}], random: []}
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 550ms, partition: [[n1], [n2, n3]], for: 700ms}
      - {at: 1.05s, fire: n3, timer: election}
      - {at: 1.065s, partition: {cut: ["n3 -> n2"]}, for: 100ms}
      - {at: 1.15s, crash: n3, keep: all, torn: false, power: false, for: 900ms}
      - {at: 1.55s, fire: n1, timer: election}
      - {at: 1.628s, partition: {cut: ["n1 -> n2"]}, for: 500ms}
      - {at: 2.05s, crash: n1, keep: all, torn: false, power: false}
      - {at: 2.15s, fire: n3, timer: election}
      - {at: 2.35s, fire: n3, timer: election}
    until: 2.424s
    deadline: 1s
    check: {}
expect:
  main:
    leader-completeness: holds
    state-machine-safety: holds
    availability: {}
    waits: []
    happens: []
