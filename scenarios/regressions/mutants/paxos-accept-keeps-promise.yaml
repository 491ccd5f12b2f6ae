# failed: promise
# mutant: paxos-accept-keeps-promise
# seed: 31
# To repeat the failure, run this file with --seed 31 --mutant paxos-accept-keeps-promise.
name: paxos-accept-keeps-promise
about: "an acceptor accepts in a ballot it did not promise, and later promises a lower one"
source: "Lamport: Paxos Made Simple (2001), section 2.2; missing in many descriptions of the accept step"
runs:
  main:
    protocol: paxos
    parameters: {electionTimeout: "1", prevote: off}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      tick: 100ms
      disk: {latency: {uniform: [4.207ms, 16.828ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 8710ppm
      delay: {uniform: [8.133ms, 28.57ms]}
      loss: 250000ppm
      duplicate: 0ppm
      reorder: {chance: 400000ppm, delay: {uniform: [50ms, 400ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: n1, timeout: 500ms, at: n1, retry: [n2, n3, n4, n5]}
      - {name: b, side: n3, timeout: 500ms, at: n3, retry: [n4, n5, n1, n2]}
    initial: {}
    workload:
      script:
        - {at: 1.240135392s, client: a, write: x, value: 1.0.1}
        - {at: 1.418052752s, client: b, read: x}
        - {at: 1.508635808s, client: b, delete: x}
        - {at: 1.576783432s, client: a, read: x}
      random: []
    timeline: []
    until: 3.867s
    deadline: 1s
    check: {from: 15999ms}
expect: {main: {agreement: holds, promise: holds, availability: {}, waits: [], happens: []}}
