# failed: lock
# mutant: delete-without-owner-check
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant delete-without-owner-check.
name: delete-without-owner-check
about: "a holder releases a lease without checking that it still owns it, and so releases the next holder's"
source: "Redis, Distributed Locks: DEL is unsafe unless the owner is compared first"
runs:
  late-release:
    title: "a release that arrives after the key has expired"
    protocol: primarybackup
    parameters: {fence: off, hold: "8", lock: once, replication: async}
    applications: {lock: [ann, bob], resource: [account]}
    cluster:
      nodes: [db1, db2, db3]
      members: [db1, db2, db3]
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
      - {name: c1, side: db1, timeout: 2s, at: db1, retry: []}
      - {name: c2, side: db2, timeout: 2s, at: db2, retry: []}
      - {name: c3, side: db3, timeout: 2s, at: db3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 0s, crash: bob, keep: all, torn: false, power: false, for: 500ms}
      - {at: 1s, partition: {cut: ["ann -> db1", "db1 -> ann", "ann -> db2", "db2 -> ann", "ann -> db3", "db3 -> ann"]}, for: 2.5s}
    until: 3.753s
    deadline: 1s
    check: {}
expect:
  late-release:
    fencing: holds
    linearizable: any
    lock: holds
    availability: {}
    waits: []
    happens: []
