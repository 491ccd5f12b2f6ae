# failed: heuristic-damage
# mutant: 2pc-guess-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant 2pc-guess-forgotten.
name: 2pc-guess-forgotten
about: "a participant keeps no record of its heuristic decision, and so never reports that it was wrong"
source: "X/Open XA, 1991: a resource manager must remember a heuristic decision until xa_forget"
runs:
  wrong:
    title: "the branches abort, but Head had committed"
    protocol: twopc
    parameters: {heuristic: abort, "heuristic_after": "10", ranges: "h,p"}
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
        - {at: 2.25s, client: clerk, transfer: {from: anna, to: john, amount: 20}}
      random: []
    timeline:
      - {at: 1.25s, crash: Head, keep: all, torn: false, power: false, on-fsync: 1, when: after, for: 6s}
    until: 17.291s
    deadline: 5s
    check: {}
expect:
  wrong:
    ac1: violated
    ac2: any
    ac3: any
    conservation: any
    heuristic-damage: holds
    linearizable: any
    availability: {}
    waits: []
    happens: []
