# failed: linearizable
# mutant: quorumstore-wall-clock
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant quorumstore-wall-clock.
name: quorumstore-wall-clock
about: "versions are stamped by the coordinator's clock instead of a counter"
source: "Cassandra's timestamps; Kingsbury: The trouble with timestamps, 2013"
runs:
  logical:
    title: "the higher counter wins"
    protocol: quorumstore
    parameters: {conflicts: logical, n: "3", r: "2", w: "2", writeback: on}
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {n2: {skew: "-10s", drift: 0ppm}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: ann, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: bob, side: n2, timeout: 2s, at: n2, retry: []}
    initial: {cart: nothing}
    workload:
      script:
        - {at: 1s, client: ann, write: cart, value: "from ann"}
        - {at: 1.75s, client: bob, write: cart, value: "from bob"}
        - {at: 2.75s, client: bob, read: cart}
      random: []
    timeline: []
    until: 2.804s
    deadline: 1s
    check: {}
expect:
  logical: {linearizable: holds, read-your-writes: holds, availability: {}, waits: [], happens: []}
