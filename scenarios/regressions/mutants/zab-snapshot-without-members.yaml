# failed: linearizable
# mutant: zab-snapshot-without-members
# seed: 773
# To repeat the failure, run this file with --seed 773 --mutant zab-snapshot-without-members.
name: zab-snapshot-without-members
about: "a node that receives a snapshot keeps the members it knew before"
source: "Shraer, Reed, Malkhi and Junqueira, Dynamic Reconfiguration of Primary/Backup Clusters (2012), section 3.3"
runs:
  snapshot:
    title: "a node joins from a snapshot while the members change"
    protocol: zab
    parameters: {commitLogCount: "5", snapChunk: "512", snapCount: "20"}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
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
      - {name: c1, side: n1, timeout: 1s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 1s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 1s, at: n3, retry: []}
      - {name: c5, side: n5, timeout: 1s, at: n1, retry: []}
    initial: {}
    workload:
      script:
        - {at: 593.33483ms, client: c3, write: k1, value: 3.0.21}
        - {at: 690.661569ms, client: c3, write: k1, value: 3.0.22}
        - {at: 972.277207ms, client: c3, write: k1, value: 3.0.30}
        - {at: 1.246515203s, client: c3, write: k1, value: 3.0.32}
        - {at: 1.61125878s, client: c3, read: k1}
        - {at: 1.79565724s, client: c3, write: k1, value: 3.0.37}
        - {at: 3.145753956s, client: c3, write: k1, value: 3.0.65}
        - {at: 3.705058356s, client: c1, read: k1}
      random: []
    timeline:
      - {at: 375ms, crash: n1, keep: all, torn: false, power: false}
      - {at: 1.534s, disk: n1, slow: 600ms, for: 1.194s}
      - {at: 1.534s, restart: n1}
      - {at: 1.534s, links: {delay: {constant: 300ms}}, between: ["n3 -> n2"], for: 1s}
      - {at: 1.634s, reconfigure: {members: [n3], min-members: 1}}
      - {at: 2.134s, partition: {cut: ["n2 -> n3", "n3 -> n2"]}, for: 3.777s}
      - {at: 2.728s, partition: {cut: ["n1 -> n3", "n3 -> n1"]}, for: 3.583s}
    until: 3.719s
    deadline: 1s
    check: {}
expect: {snapshot: {linearizable: holds, availability: {}, waits: [], happens: []}}
