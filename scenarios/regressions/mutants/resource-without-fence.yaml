# failed: fencing
# mutant: resource-without-fence
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant resource-without-fence.
name: resource-without-fence
about: "a resource accepts every fencing token, even that of a holder whose lock has expired"
source: "Kleppmann, How to do distributed locking (2016)"
runs:
  fenced:
    title: "the account checks the fencing tokens"
    protocol: zab
    parameters: {fence: on, hold: "20"}
    applications: {lock: [ann, bob], resource: [account]}
    cluster:
      nodes: [z1, z2, z3]
      members: [z1, z2, z3]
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
      - {name: c1, side: z1, timeout: 2s, at: z1, retry: []}
      - {name: c2, side: z2, timeout: 2s, at: z2, retry: []}
      - {name: c3, side: z3, timeout: 2s, at: z3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 969ms, pause: bob, for: 5s}
    until: 6.056s
    deadline: 1s
    check: {from: 5900ms, idle: "6"}
expect:
  fenced:
    fencing: holds
    linearizable: any
    lock: violated
    availability: {}
    waits: []
    happens: []
