# failed: liveness
# mutant: zookeeper-latest-probe-only
# seed: 4
# To repeat the failure, run this file with --seed 4 --mutant zookeeper-latest-probe-only.
name: zookeeper-latest-probe-only
about: "a server counts only the answer to its latest probe of the leader, which never comes if a round trip takes longer than a tick"
source: "this project, with servers 35 ms apart"
runs:
  sync:
    title: "reads with sync"
    protocol: zookeeper
    parameters: {initLimit: "71", minSessionTimeout: "278", syncLimit: "25"}
    applications: {web: [ann, bob, kim]}
    cluster:
      nodes: [s1, s2, s3]
      members: [s1, s2, s3]
      tick: 100ms
      disk: {latency: {uniform: [172.995ms, 1s]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [36.084ms, 150ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: ann, timeout: 55.6s, at: ann, retry: []}
      - {name: b, side: bob, timeout: 55.6s, at: bob, retry: []}
      - {name: k, side: kim, timeout: 55.6s, at: kim, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 13.622s
    deadline: 27.8s
    check: {}
expect: {sync: {liveness: holds, availability: {}, waits: [], happens: []}}
