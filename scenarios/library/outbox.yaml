name: outbox
title: A database and a message, and a crash between the two
about: |
  A shop takes money from a customer's wallet in its database, and sends a message through
  a queue to the loyalty service, which credits as many points. The shop writes to two
  systems, and can crash between the two writes: this is a dual write. With an outbox,
  the message is written to the database together with the change, and the database
  makes sure that it is delivered. RocketMQ's transactional messages and Debezium, which
  reads the outbox from the database's log, work like this. Such a message may arrive
  more than once, so the receiver has to recognize duplicates.
source: Richardson, Microservices Patterns (2018), chapter 3 (transactional outbox); Helland, Life beyond distributed transactions (CIDR 2007)

protocol: none
applications: {teller: shop, bank: [database, loyalty], broker: queue}
cluster: {tick: 200ms}
links: {delay: 100ms, client-delay: 1ms}
clients: [{name: clerk, at: shop}]
initial: {cash: 100, points: 0}
workload:
  script:
    - {at: 1s, client: clerk, transfer: {from: cash, to: points, amount: 20}}
    - {at: 4s, client: clerk, transfer: {from: cash, to: points, amount: 10}}
timeline:
  - {at: 1s, say: "The shop writes once, to the database: the new balance, and the message to be sent."}
  - {at: 4250ms, crash: database}
  - {at: 4250ms, say: "The queue has the message. The database crashes before it receives the acknowledgement."}
  - {at: 6s, restart: database}
  - at: 6s
    ask: "The message is still in the outbox. What does the database do?"
    answer: "It sends the message again, because it cannot know that it arrived. The loyalty service recognizes the duplicate, and credits nothing."
until: 20s
check: {from: 3900ms}
swarm: {faults: [crash], from: 1s, until: 8s, down: 1, every: [50ms, 500ms], last: [100ms, 1s]}

runs:
  lost:
    title: the database first, and then the message
    topics:
      messages: "A database and a queue (RocketMQ, Kafka) are two writes: a crash between them loses the message."
    parameters: {transfers: steps}
    timeline:
      - {at: 1s, say: "The shop writes to the database, and then sends the message."}
      - {at: 4150ms, crash: shop}
      - at: 4150ms
        ask: "The customer has paid 10, and the shop crashes. What becomes of the points?"
        answer: "The message was never sent, and nobody knows that it should have been. The customer has paid for nothing."
      - {at: 6s, restart: shop}
      - {at: 16s, say: "Ten seconds after the restart the points are still missing."}
  invented:
    title: the message first, and then the database
    topics:
      messages: "With the message first, a crash between them announces something that never happened."
    parameters: {transfers: credit-first}
    timeline:
      - {at: 1s, say: "Now the shop sends the message first, so that no points can be missing."}
      - {at: 4150ms, crash: shop}
      - at: 4150ms
        ask: "The shop crashes at the same point. Is that better?"
        answer: "It is the opposite mistake. The customer has 10 points and has not paid. Neither order of the two writes is safe."
      - {at: 6s, restart: shop}
      - {at: 16s, say: "Ten points too many, and nobody knows."}
  repeated:
    title: an outbox, and a service that accepts every message
    topics:
      messages: "An outbox, today read by Debezium, sends every message at least once, and some twice."
    parameters: {transfers: outbox, guards: off}
    timeline:
      - {at: 1s, say: "The shop writes once, to the database: the new balance, and the message to be sent."}
      - {at: 4250ms, crash: database}
      - {at: 4250ms, say: "The queue has the message. The database crashes before it receives the acknowledgement."}
      - {at: 6s, restart: database}
      - at: 6s
        ask: "The message is still in the outbox. What does the database do?"
        answer: "It sends the message again, because it cannot know that it arrived. The loyalty service credits the points twice."
  once:
    title: an outbox, and a service that recognizes duplicates
    topics:
      messages: "With an outbox and a receiver that recognizes duplicates, both sides agree in the end."
    parameters: {transfers: outbox, guards: on}
  redelivered:
    title: the same, and the receiver is down for a while
    topics:
      messages: "A broker (RocketMQ, Kafka) keeps a message until its consumer has acknowledged it, so neither side has to wait for the other."
    parameters: {transfers: outbox, guards: on}
    check: {from: 0s}
    timeline:
      - {at: 3s, crash: loyalty}
      - {at: 4s, say: "The loyalty service is down. The customer pays all the same, and the queue stores the message."}
      - {at: 5s, crash: queue}
      - {at: 6s, restart: queue}
      - at: 6s
        ask: "The queue has crashed, too, and is back. The database no longer has the message in its outbox. Is it lost?"
        answer: "No. The queue had it on its disk before it acknowledged it, and delivers it until the loyalty service answers."
      - {at: 8s, restart: loyalty}
      - {at: 10s, say: "The points arrived four seconds late, and once."}

expect:
  all: {linearizable: any, conservation: violated}
  lost:
    settled: violated
    happens: [{note: decided, node: loyalty, count: 1, phrase: only the first message arrives}]
  invented:
    ac1: any # a wallet may be too small, and the points are there
    settled: violated
    happens: [{note: decided, node: database, count: 1, phrase: only the first payment is taken}]
  repeated:
    booked-once: violated
    settled: violated
    happens: [{note: decided, node: loyalty, count: 3, phrase: the loyalty service credits points}]
  once:
    booked-once: holds
    settled: holds
    happens: [{note: decided, node: loyalty, count: 2, phrase: the loyalty service credits points}]
  redelivered:
    booked-once: holds
    settled: holds
    happens:
      - {operation: transfer, outcome: ok, during: crash, phrase: the customer pays while the loyalty service is down}
      - {note: decided, node: loyalty, during: after, phrase: the points are credited when it is back}
