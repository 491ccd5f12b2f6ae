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
  - {at: 6s, partition: {isolate: n3}, for: 6s}

runs:
  two-phase:
    title: two-phase commit
    parameters: {ranges: "h,p"}
  three-phase:
    title: three-phase commit, where a quorum decides for silent nodes
    protocol: threepc
    parameters: {termination: quorum, ranges: "h,p"}
  paxos:
    title: every transfer in a slot of Multi-Paxos
    protocol: paxos
  zab:
    title: every transfer broadcast by Zab
    protocol: zab
    parameters: {reads: sync}

expect:
  all:
    linearizable: holds
    availability: {n3: 0%, n1: ">= 50%", n2: ">= 50%"}
    happens:
      - {operation: transfer, side: n3, during: before, outcome: ok, phrase: Zoe is served before the partition}
      - {operation: transfer, side: n3, during: after, outcome: ok, phrase: and after it}
