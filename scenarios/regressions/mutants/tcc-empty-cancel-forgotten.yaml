# failed: booked-once
# mutant: tcc-empty-cancel-forgotten
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant tcc-empty-cancel-forgotten.
name: tcc-empty-cancel-forgotten
about: "a bank acknowledges a cancel that arrives before its try without recording it, so the later try reserves the amount forever"
source: "Apache Seata, TCC mode: empty rollback and suspension, which the table tcc_fence_log prevents"
runs:
  guarded:
    title: "the databases check what they know of each transfer"
    protocol: none
    parameters: {guards: on, transfers: tcc}
    applications: {bank: [stock, shipping], teller: [shop]}
    cluster: {tick: 200ms, disk: {latency: {uniform: [200µs, 2ms]}}, clocks: {}}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {constant: 1ms}
      client-loss: 0ppm
      delay: {constant: 100ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: clerk, side: shop, timeout: 2s, at: shop, retry: []}
    initial: {shelf: "100", truck: "0"}
    workload:
      script:
        - {at: 838ms, client: clerk, transfer: {from: shelf, to: truck, amount: 10}}
      random: []
    timeline:
      - {at: 738ms, links: {delay: {constant: 3s}}, between: ["shop -> stock"], for: 200ms}
    until: 3.919s
    deadline: 1s
    check: {from: 900ms, timers: "1"}
    topics:
      "TCC and Saga": "TCC works with three guards: repeated requests count once, a cancel may come without its try, and no try after its cancel."
expect:
  guarded:
    booked-once: holds
    conservation: holds
    linearizable: any
    availability: {}
    waits: []
    happens: []
