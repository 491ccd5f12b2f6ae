# failed: liveness
# mutant: unexpected-message-deafens
# seed: 2
# To repeat the failure, run this file with --seed 2 --mutant unexpected-message-deafens.
name: unexpected-message-deafens
about: "after a message that only a newer version sends, a node reads nothing more from that peer"
source: "Zhang et al., Understanding and Detecting Software Upgrade Failures in Distributed Systems (SOSP 2021)"
runs:
  paxoscommit:
    protocol: paxoscommit
    parameters: {"snapshot_every": "5"}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [1.599ms, 6.396ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 17582ppm
      delay: {lognormal: {median: 2.824ms, sigma: 0.461}}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {anna: "100", john: "100", paul: "100"}
    workload:
      script:
        - {at: 2.302863423s, client: c2, transfer: {from: anna, to: john, amount: 2}}
        - {at: 3.690990738s, client: c2, transfer: {from: john, to: paul, amount: 3}}
        - {at: 8.704108198s, client: c2, transfer: {from: john, to: anna, amount: 4}}
        - {at: 8.940906142s, client: c2, transfer: {from: paul, to: john, amount: 9}}
        - {at: 9.378223357s, client: c2, transfer: {from: anna, to: john, amount: 3}}
      random: []
    timeline:
      - {at: 845.232ms, edit: n2, newer: true}
      - {at: 845.232ms, crash: n2, keep: all, torn: false, power: false, for: 55.7025ms}
      - {at: 883.464ms, disk: n2, slow: 195.479ms, for: 2.830843s}
    until: 12.045s
    deadline: 1s
    liveness: {within: 8s}
    check: {}
expect: {paxoscommit: {linearizable: holds, availability: {}, waits: [], happens: []}}
