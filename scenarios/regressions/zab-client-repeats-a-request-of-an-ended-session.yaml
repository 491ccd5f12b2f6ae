# failed: liveness
# seed: 288
#
# The check counted the refused retries as a starved request.
name: zab-client-repeats-a-request-of-an-ended-session
title: A refusal because the session has ended is an answer
about: A request whose session has ended can never be served, so its retries show no lack of progress.
runs:
  main:
    protocol: zab
    parameters:
      commitLogCount: "3"
      finalizeWait: 10ms
      initLimit: "4"
      reads: sync
      sessionTimeout: "5"
      snapChunk: "128"
      snapCount: "20"
    cluster:
      nodes: [n1, n2, n3, n4, n5, n6]
      members: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [750µs, 7.5ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 50000ppm
      delay: {uniform: [8.75ms, 17.5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n3, timeout: 1.35s, at: n3, retry: []}
      - {name: c2, side: n4, timeout: 225ms, at: n4, retry: [n5, n6, n1, n2, n3]}
      - {name: c3, side: n5, timeout: 450ms, at: n5, retry: [n1, n5]}
      - {name: c4, side: n6, timeout: 375ms, at: n6, retry: [n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6, n6]}
      - {name: probe1, side: n1, timeout: 900ms, at: n1, retry: [n1]}
      - {name: probe2, side: n2, timeout: 900ms, at: n2, retry: [n5, n2]}
      - {name: probe3, side: n3, timeout: 900ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 900ms, at: n4, retry: []}
      - {name: probe5, side: n5, timeout: 900ms, at: n5, retry: []}
      - {name: probe6, side: n6, timeout: 900ms, at: n6, retry: [n6, n6]}
    initial: {k1: "20", k2: "20", k3: "20"}
    workload:
      script:
        - {at: 69.948425ms, client: c2, read: k2}
        - {at: 94.960424ms, client: c3, transfer: {from: k1, to: k3, amount: 6}}
        - {at: 200.396215ms, client: c1, transfer: {from: k2, to: k1, amount: 2}}
        - {at: 339.85852ms, client: c2, transfer: {from: k1, to: k2, amount: 1}}
        - {at: 349.071195ms, client: c4, transfer: {from: k2, to: k3, amount: 7}}
        - {at: 476.428139ms, client: c1, transfer: {from: k1, to: k3, amount: 4}}
        - {at: 485.290021ms, client: c3, read: k2}
        - {at: 637.771404ms, client: c4, transfer: {from: k3, to: k1, amount: 8}}
        - {at: 720.96224ms, client: c2, read: k3}
        - {at: 867.970786ms, client: probe5, write: probe, value: 9.4.1}
        - {at: 1.012752244s, client: probe3, write: probe, value: 7.4.1}
        - {at: 1.071068193s, client: probe6, write: probe, value: 10.4.1}
        - {at: 1.30276682s, client: probe5, write: probe, value: 9.4.2}
        - {at: 1.340163428s, client: probe3, write: probe, value: 7.4.2}
        - {at: 1.402779737s, client: probe6, write: probe, value: 10.4.2}
        - {at: 1.814687674s, client: probe3, write: probe, value: 7.4.3}
      random: []
    timeline: []
    until: 45s
    max-steps: 1698640
    deadline: 250ms
    liveness: {within: 30s}
    check: {}
expect:
  main: {liveness: holds}
