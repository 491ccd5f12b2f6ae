# failed: prefix
# mutant: zab-diff-for-orphan
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant zab-diff-for-orphan.
name: zab-diff-for-orphan
about: "a leader sends DIFF to a follower whose log ends with a transaction that the leader does not have"
source: "ZOOKEEPER-1154, ZOOKEEPER-2832"
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "50", reads: sync, snapChunk: "256", snapCount: "20"}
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
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: c2, side: n2, timeout: 1s, at: n2, retry: [n3, n1]}
      - {name: c3, side: n3, timeout: 1s, at: n3, retry: [n1, n2]}
      - {name: w1, side: n1, timeout: 500ms, at: n1, retry: []}
      - {name: w2, side: n2, timeout: 500ms, at: n2, retry: []}
      - {name: w3, side: n3, timeout: 500ms, at: n3, retry: []}
    initial: {}
    workload: {script: [{at: 1.150027986s, client: c3, write: k2, value: 3.0.47}], random: []}
    timeline:
      - {at: 747ms, partition: [[leader], [rest]]}
      - {at: 1.849s, heal: all}
    until: 2.178s
    deadline: 1s
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
