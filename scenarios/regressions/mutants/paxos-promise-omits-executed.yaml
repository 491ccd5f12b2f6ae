# failed: agreement
# mutant: paxos-promise-omits-executed
# seed: 3
# To repeat the failure, run this file with --seed 3 --mutant paxos-promise-omits-executed.
name: paxos-promise-omits-executed
about: "a promise omits slots that the acceptor has executed"
source: "ailidani/paxi: HandleP1a answers with the slots that are not executed"
runs:
  without-cure:
    title: "n5 tries to lead whenever it hears nothing"
    protocol: paxos
    parameters: {prevote: off}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      tick: 200ms
      disk: {latency: {uniform: [3.81ms, 15.24ms]}}
      clocks: {n5: {skew: 0s, drift: "-500000ppm"}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {lognormal: {median: 6.906ms, sigma: 0.626}}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: [n2]}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: [n3]}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: [n1]}
    initial: {}
    workload:
      script:
        - {at: 1.504725555s, client: c3, write: k1, value: 3.0.14}
        - {at: 1.541924804s, client: c1, write: k1, value: 1.0.15}
      random: []
    timeline:
      - {at: 1.003595s, hold: {cut: ["n3 -> n2", "n3 -> n5", "n3 -> n4", "n3 -> n1"]}, for: 1.369597s}
      - {at: 1.017721s, partition: [[n2, n1, n3, n5], [n4]], for: 1.342168s}
    until: 2.512s
    deadline: 1s
    check: {}
expect: {without-cure: {liveness: any, availability: {}, waits: [], happens: []}}
