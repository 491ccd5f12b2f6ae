# failed: convergence
# mutant: zookeeper-own-clock
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-own-clock.
name: zookeeper-own-clock
about: "a replica stamps znodes with its own clock instead of the replicated time"
source: "Schneider, Implementing Fault-Tolerant Services Using the State Machine Approach (1990), section 2"
runs:
  sync:
    title: "reads with sync"
    protocol: zookeeper
    parameters: {}
    applications: {web: [ann, bob, kim]}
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
      - {name: a, side: ann, timeout: 2s, at: ann, retry: []}
      - {name: b, side: bob, timeout: 2s, at: bob, retry: []}
      - {name: k, side: kim, timeout: 2s, at: kim, retry: []}
    initial: {}
    workload: {script: [{at: 325.197758ms, client: k, cas: x, to: 3.0.5}], random: []}
    timeline: []
    until: 4.338668993s
    deadline: 1s
    check: {}
expect:
  sync:
    convergence: holds
    linearizable: holds
    single-system-image: holds
    availability: {}
    waits: []
    happens: []
