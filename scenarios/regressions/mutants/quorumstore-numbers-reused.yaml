# failed: linearizable
# mutant: quorumstore-numbers-reused
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant quorumstore-numbers-reused.
name: quorumstore-numbers-reused
about: "a restarted node reuses the numbers of its operations, and mistakes late answers to old ones for answers to new ones"
source: "request ids that are unique in a process only; Birrell and Nelson: Implementing Remote Procedure Calls, 1984"
runs:
  late-answer:
    title: "a replica answers a request from before the crash"
    protocol: quorumstore
    parameters: {conflicts: logical, n: "3", r: "2", "sync_every": "50", w: "2", writeback: on}
    cluster: {nodes: [n1, n2, n3], tick: 200ms, disk: {latency: {uniform: [1ms, 5ms]}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 200µs}
      client-loss: 0ppm
      delay: {constant: 10ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: writer, side: n1, timeout: 500ms, at: n1, retry: []}
      - {name: reader, side: n2, timeout: 500ms, at: n2, retry: []}
    initial: {V: old}
    workload:
      script:
        - {at: 1s, client: reader, read: V}
        - {at: 2s, client: writer, write: V, value: new}
        - {at: 3s, client: reader, read: V}
      random: []
    timeline:
      - {at: 950ms, links: {delay: {constant: 20s}}, between: ["n1 -> n2"], for: 2.5s}
      - {at: 950ms, links: {delay: {constant: 1.995s}}, between: ["n3 -> n2"], for: 100ms}
      - {at: 1.1s, crash: n2, keep: all, torn: false, power: false, for: 100ms}
    until: 3.064s
    deadline: 1s
    check: {}
expect: {late-answer: {linearizable: holds, availability: {}, waits: [], happens: []}}
