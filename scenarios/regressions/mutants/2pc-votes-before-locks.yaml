# failed: linearizable
# mutant: 2pc-votes-before-locks
# seed: 1287
# To repeat the failure, run this file with --seed 1287 --mutant 2pc-votes-before-locks.
name: 2pc-votes-before-locks
about: "a coordinator requests votes before all participants have executed, so that a read-only participant releases its locks too early"
source: "Mohan, Lindsay and Obermarck, 1986, section 3.3: a read-only vote is safe only after all locks are taken; Eswaran et al., 1976, on two-phase locking"
runs:
  bank:
    title: "transfers that read a third account while nodes crash, with presumed abort"
    protocol: twopc
    parameters: {ranges: "h,p,t", "snapshot_every": "50"}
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
        - {at: 354.572044ms, client: c, transfer: {from: rosa, to: bert, amount: 5, also-read: kate}}
        - {at: 449.567255ms, client: b, transfer: {from: saul, to: rosa, amount: 7, also-read: anna}}
        - {at: 863.202088ms, client: c, transfer: {from: anna, to: saul, amount: 8, also-read: bert}}
        - {at: 1.044507691s, client: a, transfer: {from: anna, to: kate, amount: 9, also-read: john}}
        - {at: 1.182159125s, client: b, transfer: {from: bert, to: kate, amount: 7, also-read: anna}}
        - {at: 1.560592875s, client: a, read: john}
        - {at: 2.925948679s, client: a, transfer: {from: saul, to: kate, amount: 4}}
        - {at: 3.407587863s, client: a, transfer: {from: saul, to: rosa, amount: 1, also-read: john}}
        - {at: 3.811719092s, client: b, read: kate}
        - {at: 4.533004697s, client: b, transfer: {from: john, to: kate, amount: 5, also-read: saul}}
      random: []
    timeline:
      - {at: 2.45s, crash: West, keep: all, torn: false, power: false, for: 2s}
    until: 4.807s
    deadline: 1s
    check: {}
expect: {bank: {conservation: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
