# failed: leader-completeness
# mutant: raft-changes-members-early
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-changes-members-early.
name: raft-changes-members-early
about: "a leader adds or removes a server before it has committed an entry of its own term"
source: "Ongaro: Bug in single-server membership changes (raft-dev mailing list, 2015)"
runs:
  main:
    protocol: raft
    parameters: {electionTimeout: "100", membership: single, prevote: off}
    cluster: {nodes: [n1, n2, n3, n4], tick: 100ms, disk: {latency: {constant: 1ms}}, clocks: {}}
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: []}
    initial: {x: old}
    workload: {script: [], random: []}
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 550ms, partition: [[n1], [n2, n3, n4]], for: 4.858s}
      - {at: 650ms, reconfigure: {members: [n1, n2, n4], min-members: 1}}
      - {at: 750ms, crash: n3, keep: all, torn: false, power: false, for: 3.7s}
      - {at: 1.15s, reconfigure: {members: [n2, n3, n4], min-members: 1}}
      - {at: 4.65s, fire: n2, timer: election}
      - {at: 4.665s, partition: {cut: ["n2 -> n4"]}, for: 758ms}
      - {at: 5.408s, partition: [[n1, n4], [n2, n3]], for: 2s}
      - {at: 5.908s, fire: n1, timer: election}
    until: 5.975s
    deadline: 1s
    check: {}
expect: {main: {leader-completeness: holds, availability: {}, waits: [], happens: []}}
