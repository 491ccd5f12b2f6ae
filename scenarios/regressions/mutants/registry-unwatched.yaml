# failed: versions-latest
# mutant: registry-unwatched
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant registry-unwatched.
name: registry-unwatched
about: "a balancer reads the list of instances once, and does not watch it"
source: "Java's networkaddress.cache.ttl, which can cache a DNS lookup forever"
runs:
  emptied:
    title: "the registry hears from no instance, and the balancer believes it"
    protocol: zookeeper
    parameters: {registry: on, sessions: sticky}
    applications: {balancer: [lb], web: [web1, web2, web3, web4]}
    cluster:
      nodes: [z1, z2, z3]
      members: [z1, z2, z3]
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: user1, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user2, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user3, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user4, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user5, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user6, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user7, side: users, timeout: 500ms, at: lb, retry: []}
      - {name: user8, side: users, timeout: 500ms, at: lb, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 5.277s
    deadline: 1s
    check: {}
expect: {emptied: {linearizable: any, availability: {}, waits: [], happens: []}}
