# failed: liveness
# mutant: paxos-read-index-not-repeated
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant paxos-read-index-not-repeated.
name: paxos-read-index-not-repeated
about: "a follower does not repeat a lost request for a read index, so all its later reads starve"
source: "TiKV, pull request 6348"
runs:
  main:
    protocol: paxos
    parameters: {reads: index}
    cluster:
      nodes: [n1, n2, n3]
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {}
    workload:
      script:
        - {at: 4.804354151s, client: c2, read: x}
        - {at: 5.440557158s, client: c2, read: x}
        - {at: 7.773772128s, client: c2, read: x}
        - {at: 8.063299545s, client: c2, read: x}
        - {at: 8.547660238s, client: c2, read: x}
        - {at: 9.118678233s, client: c2, read: x}
        - {at: 9.689319613s, client: c2, read: x}
        - {at: 10.091774372s, client: c2, read: x}
      random: []
    timeline:
      - {at: 3s, links: {loss: 300000ppm}, for: 3s}
    until: 22.704s
    deadline: 1s
    liveness: {within: 15s}
    check: {}
expect: {main: {liveness: holds, availability: {}, waits: [], happens: []}}
