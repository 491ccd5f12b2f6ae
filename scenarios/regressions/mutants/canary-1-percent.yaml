# failed: linearizable
# mutant: canary-1-percent
# seed: 19
# To repeat the failure, run this file with --seed 19 --mutant canary-1-percent.
name: canary-1-percent
about: "in one run out of a hundred, a node gives each client the previous client's answer"
source: "made up, to prove that a sweep finds a rare failure"
runs:
  three-nodes:
    title: "three nodes: the leader alone is the minority"
    protocol: zab
    parameters:
      commitLogCount: "10"
      initLimit: "33"
      reads: sync
      sessionTimeout: "33"
      snapCount: "40"
      syncLimit: "13"
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [812.334ms, 879.275ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [120.957ms, 150ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 13.2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 13.2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 13.2s, at: n3, retry: []}
    initial: {k1: first}
    workload:
      script:
        - {at: 0s, client: c1, read: k2}
        - {at: 6.246437s, client: c1, read: k1}
        - {at: 11.452897s, client: c1, read: k2}
      random: []
    timeline: []
    until: 12.075s
    deadline: 6.6s
    check: {}
expect:
  three-nodes: {linearizable: holds, liveness: holds, availability: {}, waits: [], happens: []}
