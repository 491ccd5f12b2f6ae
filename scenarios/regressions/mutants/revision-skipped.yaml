# failed: versions-all
# mutant: revision-skipped
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant revision-skipped.
name: revision-skipped
about: "a subscriber whose request for a revision times out continues with the next one"
source: "etcd, Watch API: a new watch must start at the revision after the last one seen"
runs:
  watch:
    title: "every version has a number, and machines read them all in order"
    protocol: zab
    parameters: {changes: "50", publish: "1", reads: sync, versions: each}
    applications:
      publisher: [publisher1, publisher2]
      subscriber: [subscriber1, subscriber2, subscriber3]
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [2ms, 10ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: user1, side: users, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: user2, side: users, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: user3, side: users, timeout: 2s, at: n1, retry: [n2, n3]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 1s, crash: leader, keep: all, torn: false, power: false}
    until: 1.219s
    deadline: 1s
    check: {}
expect:
  watch: {versions-all: holds, versions-monotone: holds, availability: {}, waits: [], happens: []}
