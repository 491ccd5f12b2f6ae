# failed: p2c
# mutant: paxos-reconfigure-unprepared
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-reconfigure-unprepared.
name: paxos-reconfigure-unprepared
about: "a leader proposes to new members that have not promised its ballot"
source: "Ongaro: bug in single-server membership changes (raft-dev, 2015): a change before an entry of the leader's own term is committed"
runs:
  one-by-one:
    title: "three changes of one member each"
    protocol: paxos
    parameters: {}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3]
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 1s, at: n1, retry: [n2, n3, n4, n5]}
      - {name: c2, side: n4, timeout: 1s, at: n4, retry: [n5, n1, n2, n3]}
      - {name: c3, side: n6, timeout: 1s, at: n1, retry: [n2, n3, n4, n5]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 625ms, reconfigure: {add: [n4], remove: [n1], min-members: 1}}
      - {at: 1.625s, reconfigure: {add: [n5], remove: [n2], min-members: 1}}
    until: 1.665s
    deadline: 2s
    check: {}
expect:
  one-by-one:
    agreement: holds
    configuration: holds
    p2c: holds
    availability: {}
    waits: []
    happens: []
