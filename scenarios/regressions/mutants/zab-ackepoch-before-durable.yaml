# failed: force-order
# mutant: zab-ackepoch-before-durable
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-ackepoch-before-durable.
name: zab-ackepoch-before-durable
about: "a follower promises an epoch, and so votes for its leader, before that is on its disk"
source: "Medeiros (2012), section 3: acceptedEpoch is written before ACKEPOCH"
runs:
  main:
    protocol: zab
    parameters: {reads: sync}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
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
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: [n3, n1]}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: [n1, n2]}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 214ms
    deadline: 1s
    check: {}
expect: {main: {force-order: holds, availability: {}, waits: [], happens: []}}
