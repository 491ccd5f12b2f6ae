# failed: liveness
# seed: 802
# To repeat the failure, run this file with --seed 802.
name: learner-term
runs:
  main:
    protocol: etcdraft
    parameters:
      async: on
      checkQuorum: off
      deferSnapshots: off
      electionTick: "7"
      inflightSize: "2"
      joint: off
      messageBytes: "1"
      preVote: off
      reads: index
      removal: off
      snapshot: "2"
      stepDown: off
      uncommittedBytes: "200"
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [5µs, 156µs]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 175ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [46µs, 1.406ms]}
      loss: 50000ppm
      duplicate: 300000ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n4, timeout: 181.25ms, at: n4, retry: [n3, n4]}
      - {name: c2, side: n5, timeout: 181.25ms, at: n5, retry: [n1, n2, n3, n4]}
      - {name: c3, side: n1, timeout: 1.0875s, at: n1, retry: [n2, n3, n4, n5]}
      - {name: c4, side: n2, timeout: 362.5ms, at: n2, retry: []}
      - {name: c5, side: n3, timeout: 181.25ms, at: n3, retry: []}
      - {name: c6, side: n4, timeout: 181.25ms, at: n4, retry: [n4, n4, n1]}
      - {name: c7, side: n5, timeout: 181.25ms, at: n5, retry: []}
      - {name: c8, side: n1, timeout: 181.25ms, at: n1, retry: []}
      - {name: probe1, side: n1, timeout: 725ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 725ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 725ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 725ms, at: n4, retry: [n5, n1, n2, n3]}
      - {name: probe5, side: n5, timeout: 725ms, at: n5, retry: []}
    initial: {}
    workload:
      script:
        - {at: 495.374449ms, client: c5, cas: k1, from: 5.0.3, to: 5.0.4}
        - {at: 513.897379ms, client: c8, read: k1}
        - {at: 532.871826ms, client: c3, read: k2}
        - {at: 575.384428ms, client: c4, write: k1, value: 4.0.3}
        - {at: 583.371075ms, client: c5, read: k2}
        - {at: 606.003633ms, client: c2, read: k2}
        - {at: 642.596196ms, client: c3, write: k2, value: 3.0.4}
        - {at: 684.677992ms, client: c8, write: k2, value: 8.0.5}
        - {at: 723.162591ms, client: c5, read: k2}
        - {at: 742.548404ms, client: c6, write: k1, value: 6.0.5}
        - {at: 749.716205ms, client: c3, read: k1}
        - {at: 787.844222ms, client: c4, cas: k2, to: 4.0.4}
        - {at: 880.191204ms, client: c4, read: k1}
        - {at: 882.074008ms, client: c1, write: k1, value: 1.0.5}
        - {at: 949.649149ms, client: c5, cas: k2, from: 5.0.1, to: 5.0.7}
        - {at: 969.704063ms, client: c3, read: k2}
        - {at: 1.092627401s, client: c5, cas: k1, from: 5.0.4, to: 5.0.8}
        - {at: 1.096559623s, client: c3, delete: k1}
        - {at: 1.138892687s, client: c8, read: k1}
        - {at: 1.317570811s, client: c1, write: k1, value: 1.0.7}
        - {at: 1.34016597s, client: c3, cas: k1, to: 3.0.8}
        - {at: 1.590643851s, client: c3, read: k2}
        - {at: 1.617186816s, client: c4, write: k1, value: 4.0.9}
        - {at: 1.839424815s, client: c3, read: k2}
      random: []
    timeline:
      - {at: 474.261ms, slow: n4, by: 35.819ms, for: 132.213ms}
      - {at: 550.32ms, slow: n5, by: 21.159ms, for: 97.135ms}
      - {at: 600.11ms, reconfigure: {add: [a-spare], min-members: 3}}
      - {at: 623.84ms, reconfigure: {add: [a-spare, a-spare], remove: [a-follower, any], min-members: 3}}
      - {at: 634.543ms, reconfigure: {add: [a-spare, a-spare], remove: [a-follower, any], min-members: 3}}
      - {at: 654.815ms, partition: [[n2, n4, n3], [n1, n5]], for: 276.167ms}
      - {at: 764.157ms, slow: n2, by: 41.149ms, for: 273.071ms}
      - {at: 980.042ms, reconfigure: {add: [a-spare, a-spare], remove: [a-follower, any], min-members: 3}}
      - {at: 1.419072s, within: 4.012121s, partition: {cut: ["leader -> n1", "leader -> n3", "leader -> n4"]}, for: 168.807ms}
      - {at: 1.419072s, reconfigure: {add: [a-spare], min-members: 3}}
      - {at: 1.620323s, partition: [[n4, n2, n3], [n1, n5]], for: 305.897ms}
    until: 44.169s
    max-steps: 1550400
    deadline: 350ms
    liveness: {within: 42s}
    check: {}
expect: {main: {convergence: holds, availability: {}, waits: [], happens: []}}
