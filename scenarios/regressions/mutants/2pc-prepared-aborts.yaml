# failed: ac1
# mutant: 2pc-prepared-aborts
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant 2pc-prepared-aborts.
name: 2pc-prepared-aborts
about: "a participant that has voted YES aborts when it times out waiting for the decision"
source: "Bernstein, Hadzilacos, Goodman, 1987, section 7.4: the classic error in handling the time-out"
runs:
  decided:
    title: "Head crashes with its decision on disk, before it has told anybody"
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
    initial: {anna: "100", john: "100"}
    workload:
      script:
        - {at: 1.625s, client: clerk, transfer: {from: anna, to: john, amount: 20}}
      random: []
    timeline:
      - {at: 625ms, crash: Head, keep: all, torn: false, power: false, on-fsync: 1, when: after, for: 2.25s}
    until: 2.945s
    deadline: 1s
    check: {}
expect: {decided: {availability: {}, waits: [], happens: []}}
