name: cap-partition
title: The CAP proof, figure by figure
about: |
  Two nodes, N1 and N2, each hold a copy of V, which is V0. A client of N1 writes V1,
  and N1 tells N2 about it in a message M. Then a client of N2 reads V. If M arrives,
  all is well. If the link is cut, M does not arrive, and N2 has only two choices: to
  answer with the copy it has, or to wait until it knows.
source: Gilbert and Lynch (2002), as retold by Browne (2009), figures 1 to 3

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

# Figure 3 is the top level; the runs differ in what N2 does about it.
workload:
  script:
    - {at: 1s, client: A, read: V}
    - {at: 1s, client: B, read: V}
    - {at: 6s, client: A, write: V, value: V1}
    - {at: 7s, client: B, read: V}
    - {at: 7s, client: A, read: V}
    - {at: 15s, client: B, read: V}
timeline:
  - {at: 0s, say: "N1 and N2 both hold V = V0. Client A talks to N1, client B to N2."}
  - {at: 900ms, say: "Watch V on both nodes, and what each client is told."}
  - {at: 5s, say: "The link between N1 and N2 is cut, both ways. Neither node can tell."}
  - {at: 5s, partition: [[N1], [N2]]}
  - {at: 6s, say: "A writes V1 at N1. N1 answers at once; its message M to N2 is held up by the cut."}
  - at: 6900ms
    ask: "B now reads V at N2, which has not heard of V1. What can N2 do?"
    answer: "Either answer the old V0, or wait until the link is healed; there is no third way. Here N2 waits."
  - {at: 8s, say: "Why: to N2 a late M looks the same as a write that never happened. Answering may be wrong; waiting means being unavailable."}
  - {at: 12s, say: "The link is healed. The delayed message reaches N2 at last."}
  - {at: 12s, heal: all}
  - {at: 16s, say: "Try in `step`: go back to 6 s and press X, which prevents the cut."}

runs:
  figure-1-2:
    title: "no fault: M arrives and both nodes agree"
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
      - {at: 0s, say: "N1 and N2 both hold V = V0. Client A talks to N1, client B to N2."}
      - {at: 2s, say: "A writes V1 at N1. N1 changes its copy and sends N2 the message M."}
      - at: 2900ms
        ask: "M has arrived. What will B read at N2?"
        answer: "V1. The two copies are equal again; no client can tell that there are two."
      - {at: 3500ms, say: "Why: M arrived before anybody asked N2. The proof asks what happens if it does not: see the next run (R)."}
      - {at: 4500ms, say: "Try in `step`: go back to 1.9 s and cut N1 from N2 with P. What is B told now?"}

  figure-3-answer:
    title: the link is cut, and N2 answers from its own copy
    topics:
      CAP proof, stale answer: "N2 answers with the old value from its own copy: available, not consistent."
      at most two of three: "A node that answers without M may be wrong. `quorumlab check cap-strategies` tries every way to answer."
    parameters: {reads: local}
    timeline:
      - {at: 0s, say: "N1 and N2 both hold V = V0. Client A talks to N1, client B to N2."}
      - {at: 900ms, say: "Watch V on both nodes, and what each client is told."}
      - {at: 5s, say: "The link between N1 and N2 is cut, both ways. Neither node can tell."}
      - {at: 5s, partition: [[N1], [N2]]}
      - {at: 6s, say: "A writes V1 at N1. N1 answers at once; its message M to N2 is held up by the cut."}
      - at: 6900ms
        ask: "B now reads V at N2, which has not heard of V1. What can N2 do?"
        answer: "Either answer the old V0, or wait until the link is healed; there is no third way. Here N2 answers V0."
      - {at: 8s, say: "Why: to N2 a late M looks the same as a write that never happened. Answering may be wrong; waiting means being unavailable."}
      - {at: 12s, say: "The link is healed. The delayed message reaches N2 at last."}
      - {at: 12s, heal: all}
      - {at: 16s, say: "Try in `step`: go back to 6 s and press X, which prevents the cut."}

  figure-3-block:
    title: the link is cut, and N2 waits until it is healed
    topics:
      CAP proof, no answer: "N2 waits until the cut is healed: consistent, not available."
      at most two of three: "A node that waits for M is not available. There is no third way."
    parameters: {reads: confirmed}

expect:
  figure-1-2:
    linearizable: holds
    availability: {N1: 100%, N2: 100%}
    happens:
      - {operation: read, side: N2, value: V1, outcome: ok, phrase: N2 answers V1}
  figure-3-answer:
    linearizable: violated
    availability: {N1: 100%, N2: 100%}
    happens:
      - {operation: read, side: N2, during: partition, outcome: ok, value: V0, phrase: N2 answers the old V0 during the partition}
      - {operation: read, side: N2, during: after, outcome: ok, value: V1, phrase: N2 answers V1 once healed}
  figure-3-block:
    linearizable: holds
    availability: {N1: 100%, N2: 0%}
    waits:
      - {side: N2, operation: read, longest: ">= 5s"}
    happens:
      - {operation: read, side: N2, during: partition, outcome: ok, value: V1, phrase: the read that waited answers V1}
