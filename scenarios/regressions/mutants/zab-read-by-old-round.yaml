# failed: linearizable
# mutant: zab-read-by-old-round
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-read-by-old-round.
name: zab-read-by-old-round
about: "a leader answers a read once a quorum has answered pings that were sent before the read arrived"
source: "Ongaro, Consensus (2014), section 6.4: a new round of heartbeats for a read index"
runs:
  main:
    protocol: zab
    parameters: {finalizeWait: 20ms, reads: sync}
    cluster: {nodes: [n1, n2, n3], tick: 1s, disk: {latency: {uniform: [200µs, 2ms]}}, clocks: {}}
    links:
      kind: stream
      between: []
      stream-timeout: 5s
      dial-timeout: 10ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: b, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c1, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c2, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c4, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c5, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c6, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {x: first}
    workload:
      script:
        - {at: 5.840917901s, client: a, write: x, value: 1.0.27}
        - {at: 5.852730868s, client: c4, read: x}
      random: []
    timeline:
      - {at: 4s, links: {delay: {constant: 600ms}}, between: ["n1 -> n3", "n2 -> n3"], for: 8s}
      - {at: 5.55s, crash: n1, keep: all, torn: false, power: false, for: 10ms}
      - {at: 5.55s, crash: n2, keep: all, torn: false, power: false, for: 30ms}
    until: 6.145s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
