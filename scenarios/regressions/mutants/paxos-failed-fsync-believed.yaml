# failed: force-order
# mutant: paxos-failed-fsync-believed
# seed: 61
# To repeat the failure, run this file with --seed 61 --mutant paxos-failed-fsync-believed.
name: paxos-failed-fsync-believed
about: "a failed fsync is retried, succeeds, and is trusted, although the pages are lost"
source: "PostgreSQL before 11.2 (fsyncgate, 2018); Rebello et al.: Can Applications Recover from fsync Failures? (USENIX ATC 2020)"
runs:
  three-nodes:
    title: "three nodes; the leader crashes, and is cut off"
    protocol: paxos
    parameters:
      alpha: "16"
      electionTimeout: "2"
      part: "512"
      prevote: off
      retain: "5"
      snapshot: "30"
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
      delay: {uniform: [1ms, 20ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 100000ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a1, side: n1, timeout: 300ms, at: n1, retry: [n2, n3]}
      - {name: a2, side: n1, timeout: 300ms, at: n1, retry: [n2, n3]}
      - {name: b1, side: n2, timeout: 300ms, at: n2, retry: [n3, n1]}
      - {name: b2, side: n2, timeout: 300ms, at: n2, retry: [n3, n1]}
      - {name: c1, side: n3, timeout: 300ms, at: n3, retry: [n1, n2]}
      - {name: c2, side: n3, timeout: 300ms, at: n3, retry: [n1, n2]}
    initial: {}
    workload:
      script:
        - {at: 622.631113ms, client: c2, write: k1, value: 6.0.1}
        - {at: 646.895557ms, client: b1, write: k2, value: 3.0.1}
        - {at: 881.722863ms, client: b2, cas: k3, from: 4.0.1, to: 4.0.2}
        - {at: 903.642031ms, client: c2, write: k1, value: 6.0.2}
      random: []
    timeline: []
    until: 933ms
    deadline: 2s
    check: {}
expect:
  three-nodes:
    agreement: holds
    linearizable: holds
    prefix: holds
    availability: {}
    waits: []
    happens: []
