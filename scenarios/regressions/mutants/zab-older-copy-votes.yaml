# failed: linearizable
# mutant: zab-older-copy-votes
# seed: 218
# To repeat the failure, run this file with --seed 218 --mutant zab-older-copy-votes.
name: zab-older-copy-votes
about: "a node does not notice that its disk is an older copy, and votes with it"
source: "snapshots of virtual machines; Matetic et al.: ROTE, rollback protection (USENIX Security 2017)"
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "4", reads: sync, snapChunk: "512", snapCount: "8"}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3]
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: near, side: voters, timeout: 2s, at: n1, retry: [n2, n3, n4, n5]}
      - {name: other, side: voters, timeout: 2s, at: n2, retry: [n3, n4, n5, n1]}
      - {name: far, side: observers, timeout: 2s, at: n4, retry: []}
      - {name: farther, side: observers, timeout: 2s, at: n5, retry: []}
    initial: {}
    workload:
      script:
        - {at: 6.737401177s, client: other, write: k2, value: 2.0.57}
        - {at: 9.644750694s, client: other, read: k2}
      random: []
    timeline:
      - {at: 6.41918s, crash: n1, keep: all, torn: false, power: false, for: 2.162543s}
      - {at: 7.855728s, links: {delay: {uniform: [14.373546s, 14.539364s]}}, between: ["n3 -> n4", "n3 -> n5", "n3 -> n1", "n3 -> n2"], for: 1.604908s}
      - {at: 8.654059s, disk: n2, older: 8.325928s, if-recoverable: true}
      - {at: 9.085425s, restart: n2}
    until: 9.75s
    deadline: 1s
    check: {}
expect: {main: {durability: holds, linearizable: holds, availability: {}, waits: [], happens: []}}
