# failed: zookeeper-model
# mutant: zookeeper-session-before-login
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zookeeper-session-before-login.
name: zookeeper-session-before-login
about: "a server that requires a login replicates a client's session before that login"
source: "this project, where unauthenticated clients could fill the log and the table of sessions"
runs:
  main:
    protocol: zookeeper
    parameters:
      containerInterval: "4"
      enforceQuota: yes
      maxSessionTimeout: "20"
      readOnly: yes
      reconfigure: yes
      requestBudget: "60"
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181"
    applications: {fuzzer: [ann, bob, kim]}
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
    timeline: []
    until: 146ms
    deadline: 1s
    check: {}
expect:
  main: {linearizable: any, zookeeper-model: holds, availability: {}, waits: [], happens: []}
