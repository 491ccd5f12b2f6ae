name: tcc
title: Try, confirm, cancel, and the three guards it needs
about: |
  The shop asks both databases to reserve their part of a transfer (try). If both can,
  it tells both to go ahead (confirm), otherwise to give up the reservation (cancel). It
  records its decision and repeats every request that is not answered, so requests
  arrive twice, late, or for something that never began. This is TCC, once written by
  hand in every service, now a mode of Seata. Whether it works depends on three guards
  in each database: a repeated request counts once, a cancel may arrive before its try,
  and a try that arrives after its cancel is refused.
source: Helland, Life beyond distributed transactions (CIDR 2007); Apache Seata, TCC mode

protocol: none
applications: {teller: shop, bank: [stock, shipping]}
parameters: {transfers: tcc}
cluster: {tick: 200ms}
links: {delay: 100ms, client-delay: 1ms}
clients: [{name: clerk, at: shop}]
initial: {shelf: 100, truck: 0}
workload:
  script:
    - {at: 1s, client: clerk, transfer: {from: shelf, to: truck, amount: 20}}
    - {at: 6s, client: clerk, transfer: {from: shelf, to: truck, amount: 10}}
timeline:
  - {at: 1s, say: "The shop has both sides reserve 20 boxes, and then has both sides confirm."}
  - {at: 1250ms, links: {delay: 1s}, between: [stock -> shop], for: 200ms}
  - at: 1800ms
    ask: "The stock has confirmed, but its answer is slow. The shop asks again. What does the stock do?"
    answer: "It sees that this transfer is already done, and only repeats its answer."
  - {at: 5900ms, links: {delay: 3s}, between: [shop -> stock], for: 200ms}
  - {at: 6s, say: "The next try takes three seconds to reach the stock. The shop does not wait that long, and cancels."}
  - {at: 9s, say: "Now the try arrives, after the cancel. The stock refuses it, because nobody would ever confirm or cancel it."}
until: 25s
check: {from: 900ms, timers: 1}
swarm: {faults: [crash, links], from: 1s, until: 10s, down: 2, every: [50ms, 500ms], last: [100ms, 1s]}

runs:
  unguarded:
    title: the databases accept every request
    topics:
      TCC and Saga: "TCC, today in Seata: late and repeated requests break it if the databases accept every request."
    parameters: {guards: off}
    timeline:
      - {at: 1s, say: "The shop has both sides reserve 20 boxes, and then has both sides confirm."}
      - {at: 1250ms, links: {delay: 1s}, between: [stock -> shop], for: 200ms}
      - at: 1800ms
        ask: "The stock has confirmed, but its answer is slow. The shop asks again. What does the stock do?"
        answer: "It takes another 20 boxes off the shelf."
      - {at: 5900ms, links: {delay: 3s}, between: [shop -> stock], for: 200ms}
      - {at: 6s, say: "The next try takes three seconds to reach the stock. The shop does not wait that long, and cancels."}
      - {at: 9s, say: "Now the try arrives, after the cancel. The stock reserves the boxes, and nobody will ever confirm or cancel that."}
  guarded:
    title: the databases check each request against what they know
    topics:
      TCC and Saga: "TCC works with three guards: repeated requests count once, a cancel may come without its try, and no try after its cancel."
    parameters: {guards: on}

expect:
  all: {linearizable: any}
  unguarded:
    conservation: violated
    booked-once: violated
    settled: violated
    happens: [{note: decided, text: commit, node: stock, count: 2, phrase: the stock applies one transfer twice}]
  guarded:
    conservation: holds
    booked-once: holds
    settled: holds
    happens:
      - {note: decided, text: commit, node: stock, phrase: the stock applies a transfer}
      - {note: decided, text: abort, node: stock, phrase: the stock cancels one}
