name: consistency-models
title: Linearizable, sequential and causal
about: |
  Linearizable means that all operations fit one order, which respects real time. Two
  weaker models demand less. Here each node answers from its own copy, and passes writes on
  over slow links. At first x and y are 0.
conclusion: >-
  Linearizability asks for one order that respects real time, and sequential consistency for
  one order. Causal consistency asks only that no client sees an effect without its cause.
source: Herlihy and Wing (TOPLAS 1990); Lamport (IEEE Transactions on Computers 1979); Ahamad et al., Causal Memory (1995)
code:
  - protocols/quorumstore/coordinator.go Node.storeAll
  - protocols/quorumstore/coordinator.go Node.onStoreReply
  - protocols/quorumstore/coordinator.go Node.onFetchReply

level: values
protocol: quorumstore
parameters: {n: 3, r: 1, w: 1, conflicts: lww, read_repair: off, writeback: off, sync_every: 0}
# The run ends before any message is sent again.
cluster: {nodes: 3, tick: 10s, disk: {latency: {constant: 1ms}}}
links: {delay: 200ms, client-delay: 1ms}
clients: [{name: ann, at: n1}, {name: bob, at: n2}, {name: cho, at: n3}]
initial: {x: "0", y: "0"}
until: 1500ms

runs:
  late:
    title: a read misses a finished write
    workload:
      script:
        - {at: 100ms, client: ann, write: x, value: "1"}
        - {at: 150ms, client: bob, read: x}
    timeline:
      - on: {return: ann, outcome: ok}
        say: "ann's write of x=1 has finished. So far only n1 has it."
        state: {n1: {data: {x: "1"}}, n2: {data: {x: "0"}}}
      - on: {invoke: bob}
        ask: "Afterwards bob reads x at n2. If he gets 0, can the two operations be put into an order in which each result is right?"
        choices:
          - text: "No, they cannot"
            why: "With the read first, 0 is the right answer."
          - text: "Yes, but not in real time"
            correct: true
            why: "The read must come first, although it began after the write had finished."
      - on: {return: bob, value: "0"}
        say: "bob gets 0, so the run is not linearizable. But it is sequentially consistent: that model asks for one order in which each client's own operations keep their sequence. ann and bob would notice only if they compared their watches."
  crossed:
    title: two clients miss each other's writes
    workload:
      script:
        - {at: 100ms, client: ann, write: x, value: "1"}
        - {at: 110ms, client: bob, write: y, value: "1"}
        - {at: 150ms, client: ann, read: y}
        - {at: 160ms, client: bob, read: x}
    timeline:
      - on: {invoke: bob, count: 2}
        ask: "ann has written x=1, and then read y=0. bob has written y=1, and now reads x. If he gets 0, is there one order of the four operations that keeps each client's sequence?"
        shows: [{return: ann, value: "0"}]
        choices:
          - text: "Yes: both reads come first"
            why: "Each read must follow its own client's write."
          - text: "No"
            correct: true
            why: "One of the writes comes first, and the other client's read would then see it."
      - on: {return: bob, value: "0"}
        say: "bob gets 0, so this run is not sequentially consistent. But it is causally consistent. Neither write depends on the other, and then each client may see them in an order of its own."
  overtaken:
    title: an answer overtakes its question
    links: {between: [{from: n1, to: n3, delay: 900ms}]}
    workload:
      script:
        - {at: 100ms, client: ann, write: x, value: "1"}
        - {at: 350ms, client: bob, read: x}
        - {at: 400ms, client: bob, write: y, value: "1"}
        - {at: 650ms, client: cho, read: y}
        - {at: 700ms, client: cho, read: x}
    timeline:
      - on: {return: bob, value: "1"}
        say: "ann posts a question by writing x=1. bob reads it, and will answer by writing y=1. That write depends on ann's: it is an effect, and hers is its cause."
      - on: {return: cho, value: "1"}
        ask: "cho reads y=1, the answer, and will read x next. What does causal consistency allow?"
        choices:
          - text: "0 or 1"
            why: "That would be so if bob had not read x before he wrote y."
          - text: "Only 1"
            correct: true
            why: "Whoever has seen an effect must see its cause."
      - on: {return: cho, value: "0"}
        say: "cho gets 0, because the question is still on its way to n3. This run is not even causally consistent. To prevent that, n3 would have to hold back y=1 until x=1 arrives."

expect:
  late: {linearizable: violated, sequential: holds, causal: holds}
  crossed: {linearizable: violated, sequential: violated, causal: holds}
  overtaken: {linearizable: violated, sequential: violated, causal: violated}
