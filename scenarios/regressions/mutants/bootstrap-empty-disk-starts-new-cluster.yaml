# failed: bootstrap-once
# mutant: bootstrap-empty-disk-starts-new-cluster
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant bootstrap-empty-disk-starts-new-cluster.
name: bootstrap-empty-disk-starts-new-cluster
about: "a node with an empty disk takes its cluster for a new one, although a peer says that it was bootstrapped"
source: "ZOOKEEPER-261; etcd with --initial-cluster-state=new after the loss of a data directory"
runs:
  wiped:
    title: "a disk is wiped after the first start"
    protocol: bootstrap
    parameters: {}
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: [n3, n1]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 2.5s, disk: n3, lost: true}
      - {at: 3.5s, restart: n3}
    until: 3.533s
    deadline: 2s
    check: {}
expect: {wiped: {bootstrap-once: holds, availability: {}, waits: [], happens: []}}
