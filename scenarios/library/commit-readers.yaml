name: commit-readers
title: A read-only vote says nothing about the outcome
about: |
  Four branches of a bank move money between their accounts, and most transfers also
  read an account at a third branch. That branch is finished once it has voted: it keeps
  no lock and is told nothing more. In three-phase commit and Paxos Commit that branch
  may be the coordinator. Then it has voted, and yet does not know how the transaction
  ends.
source: Gray and Lamport, Consensus on transaction commit (TODS 2006); Bernstein, Hadzilacos and Goodman, Concurrency Control and Recovery (1987), section 7.5

# North owns the keys below h, South those from h, West those from p, Head those from t: none here.
parameters: {ranges: "h,p,t"}

cluster:
  nodes: [North, South, West, Head]
  tick: 200ms
links:
  delay: {uniform: [5ms, 20ms]}
clients:
  - {name: a, at: North, retry: all}
  - {name: b, at: South, retry: all}
  - {name: c, at: Head}
  - {name: teller, at: West}
initial: {anna: 100, bert: 100, john: 100, kate: 100, rosa: 100, saul: 100}
until: 30s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 15s, down: 2}

workload:
  random:
    - {from: 1s, until: 25s, rate: 90/m, clients: [a, b, c], keys: [anna, bert, john, kate, rosa, saul], mix: {transfer: 2, read: 1}, also-read: 60%}
    - {from: 1s, until: 25s, rate: 30/m, clients: [teller], keys: [anna, bert], mix: {transfer: 1}}
timeline:
  - {at: 0s, say: "Six accounts, two at each branch. Most transfers also read a third account, often at a third branch."}
  - {at: 4s, crash: Head, on-fsync: 3, keep: none}
  - at: 5s
    ask: "A read-only branch crashes just after its vote, and forgets that it ever took part. Is anything lost?"
    answer: "No. Its part was over when it voted: it has nothing to apply and nothing to undo."
  - {at: 6s, say: "Why: once a branch has voted read-only, it is no longer involved in the transaction."}
  - {at: 8s, restart: Head}
  - {at: 10s, crash: West}
  - {at: 12s, restart: West}
  - {at: 14s, crash: North, on-fsync: 4, when: after, keep: all}
  - {at: 17s, restart: North}
  - {at: 21s, say: "Try in `step`: crash West (c) at 5 s, five seconds early. Is everybody else served?"}

runs:
  three-phase:
    # Plain 3PC treats a silent node as dead; here a quorum decides instead.
    title: three-phase commit, where a quorum decides for silent nodes
    protocol: threepc
    parameters: {snapshot_every: 50, termination: e3pc}
    links: {loss: 2%, duplicate: 2%, reorder: 5%}
    liveness: {within: 8s}

  paxos-commit:
    title: Paxos Commit
    protocol: paxoscommit
    parameters: {snapshot_every: 50}
    links: {loss: 2%, duplicate: 2%, reorder: 5%}
    liveness: {within: 8s}

expect:
  all:
    linearizable: holds
    conservation: holds
    happens:
      - {fault: crash}
      - {note: voted, text: read-only, phrase: a participant votes read-only}
      - {operation: transfer, client: teller, outcome: ok, phrase: transfers inside one branch commit in one phase}
      - {operation: transfer, outcome: ok, count: ">= 10", phrase: transfers succeed}
