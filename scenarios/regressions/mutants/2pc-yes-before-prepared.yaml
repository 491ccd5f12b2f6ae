# failed: in-doubt-locks
# mutant: 2pc-yes-before-prepared
# seed: 3
# To repeat the failure, run this file with --seed 3 --mutant 2pc-yes-before-prepared.
name: 2pc-yes-before-prepared
about: "a participant votes YES before the prepared record is on its disk"
source: "MySQL before 5.7, where a prepared XA transaction did not survive (bug 12161)"
runs:
  undecided:
    title: "Head crashes before it has decided, and is back ten seconds later"
    protocol: twopc
    parameters: {presume: commit, ranges: "h,p"}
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
    initial: {anna: "100", john: "100"}
    workload:
      script:
        - {at: 555.818475ms, client: clerk, transfer: {from: anna, to: john, amount: 2}}
        - {at: 2.117744682s, client: clerk, transfer: {from: anna, to: john, amount: 6}}
      random: []
    timeline:
      - {at: 1.127389s, disk: South, fail-fsync: true}
      - {at: 2.245451s, restart: South}
    until: 2.251s
    deadline: 1s
    check: {clients: "3"}
expect: {undecided: {linearizable: holds, availability: {}, waits: [], happens: []}}
