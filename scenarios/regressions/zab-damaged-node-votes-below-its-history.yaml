# failed: refines-zab-spec
# seed: 704
#
# The node demanded of a candidate only what its log had held before the damage.
name: zab-damaged-node-votes-below-its-history
title: A node with a damaged log loses its leader just before it is synchronized
about: It has received further transactions by then, and must support no candidate that lacks them.
runs:
  main:
    protocol: zab
    parameters: {finalizeWait: 0s, initLimit: "4", reads: sync, syncLimit: "3"}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [750µs, 22.5ms]}}
    links:
      kind: stream
      stream-timeout: 75ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 10000ppm
      delay: {uniform: [1.25ms, 2.5ms]}
    clients:
      - {name: c1, side: n3, timeout: 350ms, at: n3, retry: []}
      - {name: c2, side: n4, timeout: 350ms, at: n4, retry: [n5, n1, n2, n3]}
      - {name: c3, side: n5, timeout: 87.5ms, at: n5, retry: [n1, n2, n3, n4]}
      - {name: c4, side: n1, timeout: 175ms, at: n1, retry: [n2, n3, n4, n5]}
      - {name: c5, side: n2, timeout: 175ms, at: n2, retry: []}
    workload:
      script:
        - {at: 13.382738ms, client: c4, write: k12, value: 4.0.1}
        - {at: 103.207798ms, client: c3, write: k9, value: 3.0.2}
        - {at: 149.717987ms, client: c5, delete: k9}
    timeline:
      - {at: 0s, within: 3.6s, lead: n1}
      - {at: 38.52ms, hold: {cut: ["n5 -> n2", "n5 -> n1", "n5 -> n3", "n5 -> n4"]}, for: 109.788ms}
      - {at: 187.684316ms, hold: {cut: ["n1 -> n5", "n1 -> n4", "n1 -> n2"]}, for: 300ms}
      - {at: 300ms, disk: n2, rot: 1, if-recoverable: true}
      - {at: 300ms, crash: n2, keep: all, torn: false, power: false, for: 7.643ms}
      - {at: 348.073ms, hold: {cut: ["n1 -> n2", "n5 -> n2", "n3 -> n2", "n4 -> n2"]}, for: 144.11ms}
      - {at: 399.945292ms, hold: {cut: ["n5 -> n1", "n5 -> n2", "n5 -> n3", "n5 -> n4"]}, only: Close, for: 300ms}
      - {at: 503.796ms, within: 3.096204s, lead: n3}
    until: 527ms
    deadline: 150ms
