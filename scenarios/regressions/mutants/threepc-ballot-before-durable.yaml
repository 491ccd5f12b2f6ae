# failed: recovery
# mutant: threepc-ballot-before-durable
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant threepc-ballot-before-durable.
name: threepc-ballot-before-durable
about: "a backup coordinator of E3PC uses its ballot before that is on its disk, and may lead it again after a crash"
source: "an earlier version of this package; Keidar and Dolev (1998) keep Last_Elected on stable storage"
runs:
  main:
    protocol: threepc
    parameters: {ranges: "h,p", termination: e3pc, timeout: "5"}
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
      - {name: teller, side: coordinator, timeout: 3s, at: n2, retry: []}
      - {name: auditor, side: auditor, timeout: 1s, at: n3, retry: []}
    initial: {ann: "100", kim: "100", zoe: "100"}
    workload:
      script:
        - {at: 313ms, client: teller, transfer: {from: ann, to: zoe, amount: 30}}
      random: []
    timeline:
      - {at: 443ms, partition: [[n2], [rest]]}
    until: 1.47s
    deadline: 1s
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
