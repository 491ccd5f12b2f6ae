# failed: prefix
# mutant: members-from-file
# seed: 4
# To repeat the failure, run this file with --seed 4 --mutant members-from-file.
name: members-from-file
about: "a node takes the peers in its edited configuration file for the members, and forms quorums among them"
source: "Apache ZooKeeper before 3.5, whose members were changed by editing each server's file"
runs:
  zab:
    protocol: zab
    parameters: {}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 10ms]}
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
        - {at: 1.78731915s, client: c3, transfer: {from: paul, to: anna, amount: 4}}
        - {at: 2.000610698s, client: c1, transfer: {from: paul, to: john, amount: 4}}
      random: []
    timeline:
      - {at: 935.286ms, edit: n1, peers: [n1]}
      - {at: 935.286ms, crash: n1, keep: all, torn: false, power: false, for: 572.7995ms}
    until: 2.033s
    deadline: 1s
    check: {}
expect: {zab: {linearizable: holds, availability: {}, waits: [], happens: []}}
