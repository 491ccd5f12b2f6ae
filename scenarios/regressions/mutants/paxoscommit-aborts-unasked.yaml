# failed: ac1
# mutant: paxoscommit-aborts-unasked
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxoscommit-aborts-unasked.
name: paxoscommit-aborts-unasked
about: "the leader of a higher ballot proposes abort, whatever the acceptors have accepted"
source: "the presumed abort of two-phase commit, applied to Paxos Commit contrary to Gray and Lamport (2006), section 4.2"
runs:
  main:
    protocol: paxoscommit
    parameters: {ranges: "h,p"}
    cluster:
      nodes: [n1, n2, n3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {constant: 50ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: teller, side: coordinator, timeout: 3s, at: n1, retry: []}
      - {name: kim, side: participants, timeout: 10s, at: n2, retry: []}
      - {name: auditor, side: auditor, timeout: 1s, at: n3, retry: []}
    initial: {ann: "100", kim: "100", zoe: "100"}
    workload:
      script:
        - {at: 313ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
      random: []
    timeline:
      - {at: 493ms, partition: [[n1], [rest]]}
    until: 1.644s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
