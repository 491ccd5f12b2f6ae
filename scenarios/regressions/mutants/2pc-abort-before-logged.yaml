# failed: force-order
# mutant: 2pc-abort-before-logged
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant 2pc-abort-before-logged.
name: 2pc-abort-before-logged
about: "a participant that has not voted tells a peer in doubt to abort before its own abort record is durable, and votes YES after a crash"
source: "Bernstein, Hadzilacos, Goodman, 1987, section 7.4: in cooperative termination, a participant that has not voted aborts unilaterally"
runs:
  ask-everybody:
    title: "South also asks North, which knows"
    protocol: twopc
    parameters: {ranges: "h,p"}
    cluster:
      nodes: [North, South, Head]
      tick: 200ms
      disk: {latency: {uniform: [4.55ms, 18.2ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 18317ppm
      delay: {lognormal: {median: 9.719ms, sigma: 0.935}}
      loss: 0ppm
      duplicate: 300000ppm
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
        - {at: 1.472225838s, client: clerk, transfer: {from: john, to: anna, amount: 2}}
        - {at: 1.942347649s, client: clerk, transfer: {from: john, to: anna, amount: 1}}
      random: []
    timeline:
      - {at: 1s, pause: South, for: 2.760837s}
    until: 3.064s
    deadline: 3s
    check: {}
expect: {ask-everybody: {availability: {}, waits: [], happens: []}}
