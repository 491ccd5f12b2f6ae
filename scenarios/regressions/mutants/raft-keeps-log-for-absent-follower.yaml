# failed: bounded-cost
# mutant: raft-keeps-log-for-absent-follower
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant raft-keeps-log-for-absent-follower.
name: raft-keeps-log-for-absent-follower
about: "a leader keeps all entries that a follower lacks, however long that follower is down"
source: "TiKV, issue 14929; etcd, issue 7162"
runs:
  main:
    protocol: raft
    parameters: {retain: "2", snapshot: "5"}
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
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: [n2, n3]}
    initial: {}
    workload:
      script:
        - {at: 4.994391063s, client: c1, write: x, value: 1.0.4}
        - {at: 7.6178633s, client: c1, write: x, value: 1.0.6}
        - {at: 8.805438283s, client: c1, write: x, value: 1.0.7}
        - {at: 10.660804016s, client: c1, write: x, value: 1.0.9}
        - {at: 12.049267799s, client: c1, write: x, value: 1.0.10}
        - {at: 16.178375232s, client: c1, write: x, value: 1.0.14}
        - {at: 17.462778249s, client: c1, write: x, value: 1.0.15}
        - {at: 18.881411968s, client: c1, write: x, value: 1.0.16}
        - {at: 19.436070795s, client: c1, write: x, value: 1.0.17}
        - {at: 42.981004186s, client: c1, write: x, value: 1.0.41}
        - {at: 44.124352534s, client: c1, write: x, value: 1.0.42}
        - {at: 45.548037078s, client: c1, write: x, value: 1.0.43}
        - {at: 46.639539191s, client: c1, write: x, value: 1.0.44}
        - {at: 50.736643962s, client: c1, write: x, value: 1.0.48}
        - {at: 51.854032192s, client: c1, write: x, value: 1.0.49}
        - {at: 52.917060591s, client: c1, write: x, value: 1.0.50}
      random: []
    timeline:
      - {at: 3s, crash: a-follower, keep: all, torn: false, power: false, for: 1m25s}
    until: 1m21.737s
    deadline: 1s
    check: {}
expect: {main: {bounded-cost: holds, availability: {}, waits: [], happens: []}}
