name: cap-partition
title: The CAP theorem
about: |
  Two nodes each hold a copy of V. We want consistency (C): every read sees the last
  completed write. We want availability (A): every running node answers every request. And
  the network may suffer a partition (P): it stops carrying messages between the nodes.
conclusion: >-
  During a partition, a node either answers and may be wrong, or waits. It cannot be both
  consistent and available.
source: Gilbert and Lynch, Brewer's Conjecture and the Feasibility of Consistent, Available, Partition-Tolerant Web Services (2002)
code:
  - protocols/primarybackup/replication.go Node.shipEntries
  - protocols/primarybackup/replication.go Append.handle
  - protocols/primarybackup/client.go Node.onRequested
  - protocols/primarybackup/client.go Node.submitRead

level: values
protocol: primarybackup
parameters: {replication: async, takeover: off}

cluster:
  nodes: [N1, N2]
  tick: 200ms
links:
  delay: {uniform: [2ms, 6ms]}
  stream-timeout: 2s
clients:
  - {name: A, at: N1, timeout: 20s}
  - {name: B, at: N2, timeout: 20s}
initial: {V: V0}
until: 20s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 500ms, until: 15s, down: 2}

# The top level is the run in which N2 waits.
workload:
  script:
    - {at: 1s, client: A, read: V}
    - {at: 1s, client: B, read: V}
    - {at: 6s, client: A, write: V, value: V1}
    - {at: 7s, client: B, read: V}
    - {at: 7s, client: A, read: V}
    - {at: 15s, client: B, read: V}
timeline:
  - {at: 5s, partition: [[N1], [N2]]}
  - at: 7s
    on: {send: ReadIndexRequest, from: N2}
    ask: "Again the link is cut, A has written V1, and B reads. This time N2 asks N1 before it answers. How long will B wait?"
    shows: [{return: A, operation: write, outcome: ok}, {invoke: B}]
    choices:
      - text: "One round trip"
        why: "The question cannot cross the cut either."
      - text: "Until the link is healed"
        correct: true
        why: "That may take arbitrarily long."
  - at: 9s
    say: "The N2 that asks keeps B waiting. The N2 that did not ask has answered wrongly."
    never: [{return: B}]
  - {at: 12s, heal: all}
  - on: {return: B, value: V1}
    say: "The link is healed, M arrives, and the waiting B gets V1 after five seconds. N2 was consistent, but not available during the partition."
    shows: [{receive: Append, node: N2}]
    never: [{return: B, value: V0}]
  - say: "This is the CAP theorem: during a partition, a system must give up consistency or availability. A system that keeps C is called CP, and one that keeps A is called AP."
    explains: true

runs:
  no-fault:
    title: no fault
    topics:
      CAP proof, no partition: "As long as the message M arrives, both nodes agree, and nothing has to be given up."
    parameters: {reads: confirmed}
    workload:
      script:
        - {at: 1s, client: A, read: V}
        - {at: 1s, client: B, read: V}
        - {at: 2s, client: A, write: V, value: V1}
        - {at: 3s, client: B, read: V}
        - {at: 3s, client: A, read: V}
    timeline:
      - at: 0s
        say: "N1 and N2 both hold V = V0. Client A talks to N1, client B to N2."
      - on: {send: Append, from: N1}
        say: "A writes V1. N1 changes its copy, and sends V1 to N2. Call this message M."
        state: {N1: {data: {V: V1}}, N2: {data: {V: V0}}}
      - on: {return: B, value: V1}
        say: "M has arrived, and B reads V1 at N2. While the network works, the system is both consistent and available."
        shows: [{receive: Append, node: N2}]

  stale-answer:
    title: N2 answers from its own copy
    topics:
      CAP proof, stale answer: "N2 answers with the old value from its own copy: available, not consistent."
      at most two of three: "A node that answers without M may be wrong. `quorumlab check cap-strategies` tries every way to answer."
    parameters: {reads: local}
    timeline:
      - at: 0s
        say: "N1 and N2 both hold V = V0. Client A talks to N1, client B to N2."
      - at: 900ms
        say: "In this run both nodes stay available: they answer every request at once."
        explains: true
      - {at: 5s, partition: [[N1], [N2]]}
      - say: "The link between N1 and N2 is cut, both ways. Neither node can tell."
      - on: {return: A, operation: write, outcome: ok}
        say: "A writes V1, and N1 answers ok. Its message M is held up by the cut."
        shows: [{send: Append, from: N1}]
        state: {N1: {data: {V: V1}}, N2: {data: {V: V0}}}
      - at: 6900ms
        ask: "B now reads V at N2. Which rule would let N2 answer during any partition, and always be right?"
        never: [{receive: Append}]
        choices:
          - text: "Answer from its own copy"
            why: "That copy is out of date."
          - text: "Ask N1, and use its own copy after a timeout"
            why: "That gives the same old value, only later."
          - text: "There is none"
            correct: true
            why: "Nothing that N2 can see depends on A's write."
      - on: {return: B, value: V0}
        say: "N2 answers V0, although the write of V1 is complete. It is available, but not consistent."
      - at: 8s
        say: "Why: to N2 a late M looks the same as a write that never happened. Without the write, V0 would be the only right answer. So any answer is wrong in one of the two cases."
        never: [{receive: Append}]
      - {at: 12s, heal: all}
      - on: {return: B, value: V1}
        say: "The link is healed, M has arrived, and B reads V1. The copies agree again, but the stale answer cannot be taken back."
        shows: [{receive: Append, node: N2}]

  no-answer:
    title: N2 asks N1 first
    beside: stale-answer
    topics:
      CAP proof, no answer: "N2 waits until the cut is healed: consistent, not available."
      at most two of three: "A node that waits for M is not available. There is no third way."
    parameters: {reads: confirmed}

expect:
  no-fault:
    linearizable: holds
    availability: {N1: 100%, N2: 100%}
    happens:
      - {operation: read, side: N2, value: V1, outcome: ok, phrase: N2 answers V1}
  stale-answer:
    linearizable: violated
    availability: {N1: 100%, N2: 100%}
    happens:
      - {operation: read, side: N2, during: partition, outcome: ok, value: V0, phrase: N2 answers the old V0 during the partition}
      - {operation: read, side: N2, during: after, outcome: ok, value: V1, phrase: N2 answers V1 once healed}
  no-answer:
    linearizable: holds
    availability: {N1: 100%, N2: 0%}
    waits:
      - {side: N2, operation: read, longest: ">= 5s"}
    happens:
      - {operation: read, side: N2, during: partition, outcome: ok, value: V1, phrase: the read that waited answers V1}
