# failed: bootstrap-once
# mutant: bootstrap-ignores-silent-observers
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant bootstrap-ignores-silent-observers.
name: bootstrap-ignores-silent-observers
about: "new members form a cluster although they cannot reach their observers, which are the members of the old one"
source: "Elasticsearch: cluster.initial_master_nodes on nodes that are added to an existing cluster"
runs:
  unreachable:
    title: "the new nodes cannot reach the old one at first"
    protocol: bootstrap
    parameters: {files: moving}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1]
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 0s, partition: [[n1], [n2, n3]], for: 4s}
    until: 15ms
    deadline: 2s
    check: {}
expect: {unreachable: {bootstrap-once: holds, availability: {}, waits: [], happens: []}}
