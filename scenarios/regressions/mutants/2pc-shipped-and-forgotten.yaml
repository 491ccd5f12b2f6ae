# failed: linearizable
# mutant: 2pc-shipped-and-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant 2pc-shipped-and-forgotten.
name: 2pc-shipped-and-forgotten
about: "a coordinator that is also a participant sends its decision before it has applied it, and forgets its own branch when it recovers"
source: "MySQL bug 98288: XA COMMIT reaches the binary log, and so the replicas, before the storage engine"
runs:
  takes-part:
    title: "Head takes part itself, and crashes after deciding but before applying the decision"
    protocol: twopc
    parameters: {ranges: "h,p"}
    cluster:
      nodes: [North, South, Head]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [5ms, 20ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: ann, side: North, timeout: 20s, at: North, retry: []}
      - {name: bob, side: South, timeout: 20s, at: South, retry: []}
      - {name: clerk, side: Head, timeout: 20s, at: Head, retry: []}
    initial: {anna: "100", john: "100", rosa: "100"}
    workload:
      script:
        - {at: 1.625s, client: clerk, transfer: {from: rosa, to: anna, amount: 10}}
        - {at: 3.25s, client: ann, read: anna}
        - {at: 4.25s, client: clerk, read: rosa}
      random: []
    timeline:
      - {at: 625ms, crash: Head, keep: all, torn: false, power: false, on-fsync: 2, when: after, for: 1.625s}
    until: 4.255s
    deadline: 1s
    check: {}
expect: {takes-part: {linearizable: holds, availability: {}, waits: [], happens: []}}
