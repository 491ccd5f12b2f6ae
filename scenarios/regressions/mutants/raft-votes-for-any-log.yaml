# failed: leader-completeness
# mutant: raft-votes-for-any-log
# seed: 86
# To repeat the failure, run this file with --seed 86 --mutant raft-votes-for-any-log.
name: raft-votes-for-any-log
about: "a server votes without comparing the candidate's log with its own"
source: "Ongaro: Consensus (2014), section 3.6.1"
runs:
  rough:
    title: "on links that lose, duplicate and reorder, with short timeouts and frequent snapshots"
    protocol: raft
    parameters: {electionTimeout: "3", prevote: off, retain: "2", snapshot: "10"}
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
      delay: {uniform: [1ms, 20ms]}
      loss: 80000ppm
      duplicate: 30000ppm
      reorder: {chance: 100000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 400ms, at: n1, retry: [n2, n3]}
      - {name: b, side: n2, timeout: 400ms, at: n2, retry: [n3, n1]}
      - {name: c, side: n3, timeout: 400ms, at: n3, retry: [n1, n2]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 1.841532298s, hold: [[n3], [rest]], only: AppendEntries, first: 32, for: 4.906775s}
    until: 3.136s
    deadline: 2s
    check: {}
expect:
  rough:
    election-safety: holds
    leader-completeness: holds
    log-matching: holds
    state-machine-safety: holds
    availability: {}
    waits: []
    happens: []
