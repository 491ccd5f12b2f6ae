# failed: no-failure
# seed: 85
# To repeat the failure, run this file with --seed 85.
name: change-after-snapshot
runs:
  main:
    protocol: etcdraft
    parameters:
      async: off
      checkQuorum: on
      deferSnapshots: off
      electionTick: "7"
      joint: off
      messageBytes: "1"
      preVote: off
      reads: index
      removal: off
      retain: "0"
      snapshot: "2"
      uncommittedBytes: "200"
    cluster:
      nodes: [n1, n2, n3, n4, n5, n6]
      members: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [4.375ms, 8.75ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1.4s
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1.875ms, 3.75ms]}
      loss: 0ppm
      duplicate: 50000ppm
      reorder: {chance: 50000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n4, timeout: 225ms, at: n4, retry: [n5, n6, n1, n2, n3]}
      - {name: c2, side: n5, timeout: 450ms, at: n5, retry: [n5]}
      - {name: c3, side: n6, timeout: 225ms, at: n6, retry: []}
      - {name: c4, side: n1, timeout: 112.5ms, at: n1, retry: [n2, n3, n4, n5, n6]}
      - {name: c5, side: n2, timeout: 112.5ms, at: n2, retry: []}
      - {name: probe1, side: n1, timeout: 900ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 900ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 900ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 900ms, at: n4, retry: []}
      - {name: probe5, side: n5, timeout: 900ms, at: n5, retry: [n5]}
      - {name: probe6, side: n6, timeout: 900ms, at: n6, retry: [n6, n6, n4]}
    initial: {}
    workload:
      script:
        - {at: 377.088553ms, client: c4, write: k1, value: 4.0.5}
        - {at: 440.176869ms, client: c3, write: k1, value: 3.0.5}
        - {at: 441.465856ms, client: c4, write: k1, value: 4.0.6}
        - {at: 441.628842ms, client: c1, write: k1, value: 1.0.5}
        - {at: 491.519835ms, client: c2, write: k1, value: 2.0.5}
        - {at: 566.007994ms, client: c1, delete: k1}
        - {at: 606.480931ms, client: c3, write: k1, value: 3.0.7}
        - {at: 664.356016ms, client: c1, delete: k1}
        - {at: 739.799998ms, client: c4, delete: k1}
        - {at: 783.013838ms, client: c3, write: k1, value: 3.0.71}
        - {at: 838.490899ms, client: c4, delete: k1}
        - {at: 875.363999ms, client: c1, delete: k1}
        - {at: 896.157053ms, client: c4, delete: k1}
        - {at: 973.956299ms, client: c1, delete: k1}
        - {at: 987.772145ms, client: c4, delete: k1}
        - {at: 1.016010782s, client: c2, write: k1, value: 2.0.76}
        - {at: 1.094533036s, client: c2, write: k1, value: 2.0.77}
        - {at: 1.1232062s, client: c4, delete: k1}
        - {at: 1.136069381s, client: c1, write: k1, value: 1.0.73}
        - {at: 1.205788349s, client: c1, write: k1, value: 1.0.74}
        - {at: 1.267455803s, client: c4, write: k1, value: 4.0.81}
        - {at: 1.313192784s, client: c2, delete: k1}
        - {at: 1.417815123s, client: c4, write: k1, value: 4.0.82}
        - {at: 1.447820307s, client: c3, delete: k1}
        - {at: 1.517620656s, client: c4, delete: k1}
      random: []
    timeline:
      - {at: 1.051829s, partition: [[n5, n1, n3], [n4, n2, n6]], for: 6.878ms}
      - {at: 1.506176s, within: 2.413902s, partition: {cut: ["leader -> n1", "leader -> n2", "leader -> n3", "leader -> n5"]}, for: 172.922ms}
      - {at: 1.506176s, reconfigure: {add: [a-spare], remove: [any], min-members: 3}}
    until: 1.762s
    max-steps: 2399920
    deadline: 350ms
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
