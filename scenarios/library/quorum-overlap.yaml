name: quorum-overlap
title: Read and write quorums
about: |
  This store has N = 3 replicas and no leader. A write is complete when W replicas have
  it. A read asks all, waits for R of them, and returns the newest value. These sets of
  replicas are called quorums. Which R and W make the store behave like a single copy?
conclusion: >-
  Overlapping quorums let a read find the latest completed write. To be linearizable, the
  read must also write back what it returns.
source: Attiya, Bar-Noy and Dolev, Sharing Memory Robustly in Message-Passing Systems (1995); DeCandia et al., Dynamo (2007)
code:
  - protocols/quorumstore/coordinator.go Node.onStoreReply
  - protocols/quorumstore/coordinator.go Node.onFetchReply
  - protocols/quorumstore/coordinator.go Node.continueRead

level: values
protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, conflicts: logical, read_repair: off, writeback: off, sync_every: 0}
# The run ends before any message is sent again.
cluster: {nodes: 3, tick: 10s, disk: {latency: {constant: 1ms}}}
links:
  delay: 20ms
  between: [{from: n2, to: n3, delay: 10ms}, {from: n3, to: n2, delay: 10ms}]
  client-delay: 1ms
clients: [{name: ann, at: n1}, {name: bob, at: n1}, {name: cho, at: n3}]
initial: {x: old}
workload:
  script:
    - {at: 100ms, client: ann, write: x, value: new}
    - {at: 200ms, client: bob, read: x}
    - {at: 300ms, client: cho, read: x}
until: 1s

runs:
  one-and-one:
    title: R = 1, W = 1
    parameters: {r: 1, w: 1}
    timeline:
      - {at: 50ms, links: {delay: 500ms}, between: [n1 -> n2, n1 -> n3]}
      - on: {return: ann, outcome: ok}
        say: "ann writes x=new. With W = 1, the write is complete as soon as n1 has it. The messages that carry it to n2 and n3 are slow."
        shows: [{send: Store, from: n1, count: 2}]
        state: {n1: {data: {x: new}}, n2: {data: {x: old}}, n3: {data: {x: old}}}
      - on: {return: cho, value: old}
        say: "With R = 1, n3 answers cho alone: old. The read has missed a completed write, because their quorums share no replica."
  two-and-two:
    title: R = 2, W = 2
    timeline:
      - {on: {receive: Fetch, count: 2}, links: {delay: 500ms}, between: [n1 -> n2, n1 -> n3]}
      - on: {fsync: n1}
        say: "Now R + W > N, so every read quorum shares a replica with every write quorum. ann's write is not complete yet: only n1 has it, and its messages are slow."
        shows: [{send: Store, from: n1, count: 2}]
        state: {n1: {data: {x: new}}, n2: {data: {x: old}}, n3: {data: {x: old}}}
      - {links: {delay: 20ms}, between: [n1 -> n2, n1 -> n3]}
      - on: {return: bob, value: new}
        ask: "bob has read at n1, which asked the others. Its quorum held new and old, so bob got new. Next cho reads at n3. Can she get old?"
        shows: [{receive: FetchReply, node: n1, with: {Versions: old}}]
        choices:
          - text: "No, because R + W > N"
            why: "That covers only completed writes."
          - text: "Yes"
            correct: true
            why: "n2 and n3 are a quorum, and neither has new."
      - on: {return: cho, value: old}
        say: "n2 replies first, and cho gets old, after bob got new. A single copy never goes back in time, so R + W > N is not enough for linearizability."
        shows: [{receive: FetchReply, from: n2, to: n3}]
        never: [{return: ann}]
  write-back:
    title: R = 2, W = 2, and a second phase for reads
    parameters: {writeback: on}
    timeline:
      - {on: {receive: Fetch, count: 2}, links: {delay: 500ms}, between: [n1 -> n2, n1 -> n3]}
      - {on: {fsync: n1}, links: {delay: 20ms}, between: [n1 -> n2, n1 -> n3]}
      - on: {receive: Fetch, from: n1, count: 2}
        ask: "Again only n1 has new, and bob's read is about to find it. What should n1 do before it answers bob?"
        state: {n1: {data: {x: new}}, n2: {data: {x: old}}, n3: {data: {x: old}}}
        choices:
          - text: "Store new on a write quorum"
            correct: true
            why: "Then every later read meets it."
          - text: "Wait for all three replicas"
            why: "That changes no copy, and one crash would block reads."
      - on: {return: bob, value: new}
        say: "n1 sends new to the others again, and answers bob only when a second replica has it. This is called write-back."
        shows: [{send: Store, from: n1}, {receive: StoreReply, node: n1}]
      - on: {return: cho, value: new}
        say: "cho gets new, too. Overlapping quorums and write-back together make reads and writes linearizable."

expect:
  all:
    happens: [{operation: write, outcome: ok}]
  one-and-one: {linearizable: violated}
  two-and-two: {linearizable: violated}
  write-back: {linearizable: holds}
