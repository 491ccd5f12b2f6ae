# failed: session-expiry
# mutant: zookeeper-expiry-postponed
# seed: 55
# To repeat the failure, run this file with --seed 55 --mutant zookeeper-expiry-postponed.
name: zookeeper-expiry-postponed
about: "the leader expires one batch of sessions, and gives the other overdue sessions a full new timeout"
source: "this project, with thousands of sessions that ended together"
runs:
  main:
    protocol: zookeeper
    parameters: {operationsPerEntry: "2", ttl: "20"}
    applications: {lock: [kim, r1, r2, r3, r4, r5, r6, r7, r8, r9, r10, r11, r12]}
    cluster:
      nodes: [s1, s2, s3]
      members: [s1, s2, s3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: s1, timeout: 2s, at: s1, retry: []}
      - {name: c2, side: s2, timeout: 2s, at: s2, retry: []}
      - {name: c3, side: s3, timeout: 2s, at: s3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 750ms, crash: r4, keep: all, torn: false, power: false}
      - {at: 750ms, crash: r5, keep: all, torn: false, power: false}
      - {at: 750ms, crash: r6, keep: all, torn: false, power: false}
      - {at: 750ms, crash: r7, keep: all, torn: false, power: false}
      - {at: 750ms, crash: r9, keep: all, torn: false, power: false}
    until: 7.134s
    deadline: 1s
    check: {}
expect:
  main:
    linearizable: any
    lock: holds
    lock-available: holds
    session-expiry: holds
    liveness: holds
    availability: {}
    waits: []
    happens: []
