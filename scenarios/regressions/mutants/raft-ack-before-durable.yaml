# failed: force-order
# mutant: raft-ack-before-durable
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-ack-before-durable.
name: raft-ack-before-durable
about: "a follower acknowledges entries before they are on its disk"
source: "Ongaro: Consensus (2014), section 3.8"
runs:
  calm:
    title: "on good links"
    protocol: raft
    parameters: {}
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 400ms, at: n1, retry: [n2, n3]}
      - {name: b, side: n2, timeout: 400ms, at: n2, retry: [n3, n1]}
      - {name: c, side: n3, timeout: 400ms, at: n3, retry: [n1, n2]}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 1.531s
    deadline: 2s
    check: {}
expect:
  calm:
    election-safety: holds
    force-order: holds
    log-matching: holds
    state-machine-safety: holds
    availability: {}
    waits: []
    happens: []
