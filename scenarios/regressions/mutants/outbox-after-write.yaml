# failed: settled
# mutant: outbox-after-write
# seed: 14
# To repeat the failure, run this file with --seed 14 --mutant outbox-after-write.
name: outbox-after-write
about: "a bank writes the outbox message after the posting instead of atomically with it, and may crash in between"
source: "Richardson, Microservices Patterns (2018), chapter 3: both writes belong in one transaction"
runs:
  redelivered:
    title: "the receiver is down"
    protocol: none
    parameters: {guards: on, transfers: outbox}
    applications: {bank: [database, loyalty], broker: [queue], teller: [shop]}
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
    initial: {cash: "100", points: "0"}
    workload:
      script:
        - {at: 1s, client: clerk, transfer: {from: cash, to: points, amount: 20}}
      random: []
    timeline:
      - {at: 1s, crash: database, keep: 1, torn: false, power: false, on-fsync: 1, when: before, for: 605.638ms}
    until: 11.884s
    deadline: 1s
    check: {from: 0s}
    topics:
      messages: "A broker (RocketMQ, Kafka) keeps a message until its consumer has acknowledged it, so neither side has to wait for the other."
expect:
  redelivered:
    booked-once: holds
    conservation: any
    linearizable: any
    settled: holds
    availability: {}
    waits: []
    happens: []
