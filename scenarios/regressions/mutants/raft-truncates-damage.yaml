# failed: leader-completeness
# mutant: raft-truncates-damage
# seed: 400
# To repeat the failure, run this file with --seed 400 --mutant raft-truncates-damage.
name: raft-truncates-damage
about: "a server cuts its log at a damaged entry, and votes as if it had never had the rest"
source: "Alagappan et al.: Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018), section 2.3"
runs:
  damaged:
    title: "n3 cannot read its log while n2 lags"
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: c, side: n3, timeout: 1s, at: n3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 750ms, partition: [[n1, n3], [n2]], for: 1s}
      - {at: 1.75s, crash: n3, keep: all, torn: false, power: false, for: 500ms}
      - {at: 1.75s, disk: n3, rot: 20}
    until: 3.165s
    deadline: 1s
    check: {}
expect: {damaged: {leader-completeness: holds, availability: {}, waits: [], happens: []}}
