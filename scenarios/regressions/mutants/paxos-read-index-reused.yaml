# failed: linearizable
# mutant: paxos-read-index-reused
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-read-index-reused.
name: paxos-read-index-reused
about: "a read index is also used for reads that arrived after it was requested"
source: "etcd #20418: a read index reused across retries"
runs:
  index:
    title: "a replica waits until it has applied everything chosen before the read"
    protocol: paxos
    parameters: {reads: index}
    cluster: {nodes: [n1, n2, n3], tick: 200ms, disk: {latency: {constant: 1ms}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 1ms}
      client-loss: 0ppm
      delay: {constant: 40ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: w1, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: w2, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: w3, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: a1, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: a2, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: a3, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: b1, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: b2, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: b3, side: n2, timeout: 3s, at: n2, retry: []}
      - {name: c1, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: c2, side: n3, timeout: 3s, at: n3, retry: []}
      - {name: c3, side: n3, timeout: 3s, at: n3, retry: []}
    initial: {x: first}
    workload:
      script:
        - {at: 1.558290866s, client: a3, read: x}
        - {at: 1.67977831s, client: w3, write: x, value: 3.0.8}
        - {at: 1.765288713s, client: a3, read: x}
      random: []
    timeline: []
    until: 1.808s
    deadline: 2s
    check: {}
expect: {index: {agreement: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
