# failed: lock
# mutant: lease-without-drift
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant lease-without-drift.
name: lease-without-drift
about: "the holder uses a lease until it expires by the holder's own clock, which may be slower than the others'"
source: "Gray, Cheriton: Leases (SOSP 1989): the holder's clock runs slow"
runs:
  etcd:
    title: "a lease expires although its owner is alive"
    protocol: zab
    parameters: {fence: on, hold: "0", ttl: "30"}
    applications: {lock: [ann, bob], resource: [registry]}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {ann: {skew: 0s, drift: 50000ppm}, bob: {skew: 0s, drift: "-50000ppm"}}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [2ms, 10ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 4s, partition: {cut: ["ann -> n1", "n1 -> ann", "ann -> n2", "n2 -> ann", "ann -> n3", "n3 -> ann"]}, for: 5s}
      - {at: 10s, partition: {cut: ["bob -> n1", "n1 -> bob", "bob -> n2", "n2 -> bob", "bob -> n3", "n3 -> bob"]}, for: 5s}
    until: 13.196s
    deadline: 1s
    check: {}
expect:
  etcd: {fencing: holds, linearizable: any, lock: holds, availability: {}, waits: [], happens: []}
