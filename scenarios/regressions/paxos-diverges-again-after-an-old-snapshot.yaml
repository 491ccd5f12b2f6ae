# failed: liveness
# seed: 310935
#
# n3 installed a snapshot that ended before the slot in which it differed, and applied its old vote again, forever.
name: paxos-diverges-again-after-an-old-snapshot
title: An old copy of a disk makes a leader use a ballot twice
about: The follower that holds the earlier value must get a snapshot that replaces it.
runs:
  main:
    protocol: paxos
    parameters:
      alpha: "16"
      backoff: on
      batch: "2"
      drift: 0%
      electionTimeout: "2"
      lease: "1"
      pipeline: "1"
      prevote: off
      proposers: leader
      q1: majority
      q2: "2"
      reads: local
      retain: "0"
      session: "5"
      slots: "0"
      snapshot: "20"
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [5.625ms, 11.25ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 600ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [125µs, 1.25ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n4, timeout: 125ms, at: n4, retry: []}
      - {name: c2, side: n1, timeout: 62.5ms, at: n1, retry: [n1, n1, n1]}
      - {name: c3, side: n2, timeout: 62.5ms, at: n2, retry: [n3, n4, n1]}
      - {name: c4, side: n3, timeout: 225ms, at: n3, retry: [n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3, n3]}
      - {name: c5, side: n4, timeout: 250ms, at: n4, retry: [n4, n4, n3]}
      - {name: c6, side: n1, timeout: 62.5ms, at: n1, retry: [n1, n1]}
      - {name: probe1, side: n1, timeout: 500ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 500ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 500ms, at: n3, retry: [n3, n3, n1]}
      - {name: probe4, side: n4, timeout: 500ms, at: n4, retry: [n4, n4, n2]}
    initial: {}
    workload:
      script:
        - {at: 10.868724ms, client: c4, write: k3, value: 4.0.1}
        - {at: 96.486666ms, client: c6, delete: k3}
        - {at: 122.182555ms, client: c1, delete: k2}
        - {at: 141.889403ms, client: c4, delete: k3}
        - {at: 174.278053ms, client: c2, delete: k1}
        - {at: 210.556897ms, client: c3, write: k2, value: 3.0.2}
        - {at: 231.48151ms, client: c2, write: k2, value: 2.0.3}
        - {at: 256.491616ms, client: c1, delete: k2}
        - {at: 292.077633ms, client: c4, write: k1, value: 4.0.3}
        - {at: 303.343594ms, client: c6, delete: k1}
        - {at: 316.331471ms, client: c1, write: k3, value: 1.0.4}
        - {at: 346.538589ms, client: c2, delete: k3}
        - {at: 443.061902ms, client: c1, delete: k1}
        - {at: 447.659597ms, client: c6, write: k1, value: 6.0.4}
        - {at: 503.208458ms, client: c2, write: k3, value: 2.0.5}
        - {at: 504.360444ms, client: c3, delete: k2}
        - {at: 527.015212ms, client: c1, delete: k1}
        - {at: 597.987768ms, client: c2, delete: k3}
        - {at: 616.444443ms, client: c4, delete: k2}
        - {at: 689.366204ms, client: c5, delete: k3}
        - {at: 740.592299ms, client: c4, write: k1, value: 4.0.7}
        - {at: 810.125873ms, client: c3, delete: k2}
        - {at: 837.8242ms, client: c1, write: k1, value: 1.0.9}
        - {at: 913.105269ms, client: c3, write: k1, value: 3.0.8}
        - {at: 985.993443ms, client: c5, write: k1, value: 5.0.8}
        - {at: 994.667982ms, client: c1, delete: k2}
        - {at: 1.012525887s, client: c4, write: k3, value: 4.0.10}
        - {at: 1.102315744s, client: c1, write: k3, value: 1.0.11}
        - {at: 1.133982561s, client: c5, delete: k2}
        - {at: 1.172533187s, client: c4, delete: k3}
        - {at: 1.207071806s, client: c3, write: k3, value: 3.0.11}
        - {at: 1.221868624s, client: c5, delete: k2}
        - {at: 1.246606318s, client: c1, delete: k1}
        - {at: 1.262974569s, client: c4, write: k2, value: 4.0.12}
        - {at: 1.314123172s, client: c3, delete: k2}
        - {at: 1.362512457s, client: c5, write: k2, value: 5.0.11}
        - {at: 1.406724984s, client: c1, delete: k1}
        - {at: 1.444171686s, client: c3, write: k2, value: 3.0.13}
        - {at: 1.465410197s, client: c2, write: k2, value: 2.0.15}
        - {at: 1.506434955s, client: c5, delete: k3}
        - {at: 1.587660232s, client: c6, delete: k2}
        - {at: 1.610815447s, client: c5, write: k2, value: 5.0.13}
        - {at: 1.668955355s, client: c1, delete: k3}
      random: [{from: 3s, until: 20s, rate: 30/m, keys: [probe], clients: [probe2, probe3]}]
    timeline:
      - {at: 703.72ms, crash: n1, keep: all, torn: false, power: false, for: 681.853ms}
      - {at: 1.370573s, crash: n3, keep: all, torn: false, power: false, for: 278.887ms}
      - {at: 1.370573s, disk: n2, older: 666.853ms, unnoticed: true}
      - {at: 1.385573s, restart: n2}
      - {at: 1.662644649s, partition: [[n3], [rest]], for: 196.698ms}
    until: 20.215s
    max-steps: 567200
    deadline: 150ms
    liveness: {within: 18s}
    check: {}
expect:
  main:
    agreement: any
    commit-progress: any
    commit-quorum: any
    configuration: any
    convergence: holds
    durability: any
    election-quorum: any
    epoch-established-once: any
    exactly-once: any
    force-order: any
    lease: any
    lease-grant: any
    linearizable: any
    membership-change: any
    monotonic-state: any
    one-leader-an-epoch: any
    one-value-a-ballot: any
    p2c: any
    prefix: any
    promise: any
    read-quorum: any
    recovery: any
    snapshot: any
    stale-message: any
    strict-serializable: any
    validity: any
    availability: {}
    waits: []
    happens: []
