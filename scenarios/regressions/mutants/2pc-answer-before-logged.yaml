# failed: ac1
# mutant: 2pc-answer-before-logged
# seed: 12
# To repeat the failure, run this file with --seed 12 --mutant 2pc-answer-before-logged.
name: 2pc-answer-before-logged
about: "a coordinator replies to the client and notifies the participants before its commit record is durable"
source: "Gray: Notes on Data Base Operating Systems, 1978, on the commit record; any group commit that replies before it syncs"
runs:
  bank:
    title: "many transfers and reads while Head crashes repeatedly"
    protocol: twopc
    parameters: {ranges: "h,p", "snapshot_every": "50"}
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
      delay: {uniform: [1ms, 10ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 50000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: North, timeout: 2s, at: North, retry: [South, Head]}
      - {name: c2, side: South, timeout: 2s, at: South, retry: [Head, North]}
      - {name: c3, side: Head, timeout: 2s, at: Head, retry: []}
    initial: {anna: "100", bert: "100", john: "100", kate: "100", paul: "100", rosa: "100"}
    workload:
      script:
        - {at: 1.758806349s, client: c3, transfer: {from: rosa, to: paul, amount: 8}}
        - {at: 2.132129916s, client: c3, transfer: {from: anna, to: rosa, amount: 7}}
      random: []
    timeline:
      - {at: 1s, crash: Head, keep: 0, torn: false, power: false, on-fsync: 3, when: before, for: 2s}
    until: 3.829s
    deadline: 3s
    check: {}
expect: {bank: {linearizable: holds, availability: {}, waits: [], happens: []}}
