# failed: linearizable
# mutant: 2pc-votes-before-locks
# seed: 1075
# To repeat the failure, run this file with --seed 1075 --mutant 2pc-votes-before-locks.
name: 2pc-votes-before-locks
about: "a coordinator requests votes before all participants have executed, so that a read-only participant releases its locks too early"
source: "Mohan, Lindsay and Obermarck, 1986, section 3.3: a read-only vote is safe only after all locks are taken; Eswaran et al., 1976, on two-phase locking"
runs:
  bank-commit:
    title: "the same with presumed commit"
    protocol: twopc
    parameters: {presume: commit, ranges: "h,p,t", "snapshot_every": "50"}
    cluster:
      nodes: [North, South, West, Head]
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
      reorder: {chance: 50000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: North, timeout: 2s, at: North, retry: [South, West, Head]}
      - {name: b, side: South, timeout: 2s, at: South, retry: [West, Head, North]}
      - {name: c, side: Head, timeout: 2s, at: Head, retry: []}
      - {name: teller, side: West, timeout: 2s, at: West, retry: []}
    initial: {anna: "100", bert: "100", john: "100", kate: "100", rosa: "100", saul: "100"}
    workload:
      script:
        - {at: 855.18495ms, client: b, transfer: {from: rosa, to: anna, amount: 9, also-read: kate}}
        - {at: 1.020888378s, client: a, transfer: {from: kate, to: john, amount: 4, also-read: anna}}
      random: []
    timeline:
      - {at: 786.857ms, crash: South, keep: all, torn: false, power: false, for: 234.031378ms}
    until: 1.472s
    deadline: 1s
    check: {}
expect:
  bank-commit: {conservation: holds, linearizable: holds, availability: {}, waits: [], happens: []}
