name: out-of-base
title: Do 2PC, 3PC, Paxos and Zab come out of BASE?
about: |
  Some introductions say so. BASE means basically available, soft state, eventually
  consistent. To test the claim, cut one node off from the other two, and see what each
  protocol does there. If it were BASE, the node would answer as well as it could, and
  the difference would be settled later.

  None of them does that. 2PC (1978) is twenty years older than the word BASE (1997),
  and all four give up availability rather than consistency. What did come out of BASE
  is Dynamo and Cassandra (see quorum-sloppy), and for transactions TCC and sagas (see
  tcc and transfer).
source: "Fox et al., Cluster-Based Scalable Network Services (SOSP 1997); Pritchett, BASE: An Acid Alternative (2008)"

# In the commit protocols, n1 owns the accounts below h, n2 those below p, n3 the others.
protocol: twopc
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [2ms, 10ms]}}
clients:
  - {name: ann, at: n1, timeout: 1s}
  - {name: kim, at: n2, timeout: 1s}
  - {name: zoe, at: n3, timeout: 1s}
initial: {ann: 100, bob: 100, kim: 100, zoe: 100}
workload:
  random:
    - {from: 2s, until: 18s, rate: 3/s, keys: [bob, kim], mix: {transfer: 1, read: 1}, clients: [ann, kim]}
    - {from: 2s, until: 18s, rate: 3/s, keys: [ann, zoe], mix: {transfer: 1}, clients: [zoe]}
until: 25s
timeline:
  - {at: 1s, say: "Three nodes, and money that moves between accounts. Zoe, at n3, moves money between Ann's account and her own."}
  - {at: 6s, partition: {isolate: n3}, for: 6s}
  - at: 6s
    ask: "n3 is cut off from the others. If the protocol were basically available, what would Zoe be told?"
    answer: "That it is done. The node would record it, and settle it with the others later. Here she gets no answer, or a refusal."
  - {at: 20s, say: "All accounts are correct at all times: consistency was kept, and availability given up. That is the opposite of BASE."}

runs:
  two-phase:
    title: two-phase commit
    topics:
      2PC, 3PC, Paxos and Zab come out of BASE: "2PC (1978) waits rather than give a wrong answer: it is older than BASE, and its opposite."
    parameters: {ranges: "h,p"}
  three-phase:
    title: three-phase commit, where a quorum decides for silent nodes
    topics:
      2PC, 3PC, Paxos and Zab come out of BASE: "3PC (1981) can decide without a crashed coordinator. It still waits if all nodes crash and, with quorums, in a partition."
    protocol: threepc
    parameters: {termination: quorum, ranges: "h,p"}
  paxos:
    title: every transfer in a slot of Multi-Paxos
    topics:
      2PC, 3PC, Paxos and Zab come out of BASE: "Paxos (1998) serves only the majority. Dynamo and Cassandra are the eventually consistent ones."
    protocol: paxos
  zab:
    title: every transfer broadcast by Zab
    topics:
      2PC, 3PC, Paxos and Zab come out of BASE: "Zab (2011) serves only the majority."
    protocol: zab
    parameters: {reads: sync}

expect:
  all:
    linearizable: holds
    availability: {n3: 0%, n1: ">= 50%", n2: ">= 50%"}
    happens:
      - {operation: transfer, side: n3, during: before, outcome: ok, phrase: Zoe is served before the partition}
      - {operation: transfer, side: n3, during: after, outcome: ok, phrase: and after it}
