name: transfer
title: Boxes leave the stock, and the shop crashes
about: |
  A shop has two databases. One counts the boxes on the shelf, the other those on the
  truck. Each is reliable, but no transaction spans both, so the shop itself has to make
  sure that no box is lost on the way. First it does so in two plain steps. Then it
  records what it has begun, and undoes what it cannot finish. That is a saga. Workflow
  engines such as Temporal, or the saga mode of Seata, keep that record.
source: Garcia-Molina, Salem, Sagas (SIGMOD 1987); Helland, Life beyond distributed transactions (CIDR 2007)

protocol: none
applications: {teller: shop, bank: [stock, shipping]}
cluster: {tick: 200ms}
links: {delay: 100ms, client-delay: 1ms}
clients: [{name: clerk, at: shop}]
initial: {shelf: 100, truck: 0}
workload:
  script:
    - {at: 1s, client: clerk, transfer: {from: shelf, to: truck, amount: 20}}
    - {at: 4s, client: clerk, transfer: {from: shelf, to: truck, amount: 10}}
until: 20s
check: {from: 3900ms}
swarm: {faults: [crash], from: 1s, until: 8s, down: 1, every: [50ms, 500ms], last: [100ms, 1s]}

runs:
  steps:
    title: two steps, and nothing is recorded
    topics:
      transfer from A to B: "Stock and shipping are two databases. A crash between the two steps loses exactly what was being moved."
    parameters: {transfers: steps}
    timeline:
      - {at: 1s, say: "Twenty boxes move from the shelf to the truck. The shop tells the stock first, and then shipping."}
      - {at: 4s, say: "Now ten more. The stock takes them off the shelf."}
      - {at: 4150ms, crash: shop}
      - at: 4150ms
        ask: "The shop crashes before it has told shipping. Where are the ten boxes?"
        answer: "Nowhere. The shelf has 70 and the truck has 20. Each database is consistent, and together they are wrong."
      - {at: 6s, restart: shop}
      - {at: 6s, say: "The shop is back and remembers nothing. Nobody will ever look for the ten boxes."}
  saga:
    title: two steps, each of which can be undone
    topics:
      TCC and Saga: "A saga, today in Temporal or Seata: what cannot be finished is undone. Until then everybody can see half of it."
    parameters: {transfers: saga}
    timeline:
      - {at: 1s, say: "The shop now records what it begins, and keeps the record until both steps are done."}
      - at: 1s
        ask: "It will crash as before, but in the end no box will be missing. Is the count ever wrong?"
        answer: "Yes, for two seconds, and briefly in the first transfer as well. A saga is all or nothing in the end, but everybody can see the states in between."
      - {at: 4150ms, crash: shop}
      - {at: 4150ms, say: "It crashes at the same point as before. Ten boxes are off the shelf and not on the truck."}
      - {at: 6s, restart: shop}
      - {at: 6s, say: "The shop finds the transfer on its disk. It cannot know how far it got, so it has both steps undone."}

expect:
  all: {linearizable: any, conservation: violated}
  steps:
    settled: violated
    happens: [{note: decided, node: shipping, count: 1, phrase: only the first transfer reaches shipping}]
  saga:
    ac1: violated
    settled: holds
    happens: [{note: decided, text: abort, phrase: the shop undoes a transfer}]
