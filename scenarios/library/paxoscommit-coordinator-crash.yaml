name: paxoscommit-coordinator-crash
title: The coordinator crashes, and only two-phase commit waits for it
about: |
  The coordinator of a transfer crashes when both participants have promised to commit,
  and stays down. In two-phase commit only the coordinator knows the decision: the two
  wait, their accounts locked, until it is back. In Paxos Commit their votes are chosen
  by a majority of acceptors: a participant that times out asks them. With F=0, a single
  acceptor at the coordinator, Paxos Commit is two-phase commit, and waits as well.
source: Gray and Lamport, Consensus on transaction commit (TODS 2006)

protocol: paxoscommit
# ann's account is on n1, kim's on n2, zoe's on n3.
parameters: {ranges: "h,p"}

cluster: {nodes: 3, tick: 100ms}
links: {delay: 50ms}
clients:
  - {name: teller, at: n1, side: coordinator, timeout: 3s}
  - {name: kim, at: n2, side: participants, timeout: 20s}
  - {name: zoe, at: n3, side: participants, timeout: 20s}
  - {name: auditor, at: n3, side: auditor, timeout: 1s}
initial: {ann: 100, kim: 100, zoe: 100}
workload:
  script:
    - {at: 1s, client: teller, transfer: {from: ann, to: kim, amount: 5}}
    # The transfer that is in flight at the crash.
    - {at: 5s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 6s, client: kim, read: kim}
    - {at: 6s, client: zoe, read: zoe}
    - {at: 18s, client: teller, transfer: {from: ann, to: zoe, amount: 1}}
    - {at: 11s, client: auditor, read: ann}
    - {at: 13s, client: auditor, read: ann}
    - {at: 17s, client: auditor, read: ann}
    - {at: 18500ms, client: auditor, read: kim}
    - {at: 20s, client: auditor, read: zoe}
until: 30s
deadline: 1s
liveness: {within: 10s}
swarm: {faults: [partition, crash, pause, slow, clock, links], from: 1s, until: 15s, down: 3}
timeline:
  - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both prepare, and lock the accounts."}
  - {at: 5080ms, say: "n1 crashes before it has heard from them."}
  - {at: 5080ms, crash: n1, keep: all}
  - at: 6s
    ask: "kim and zoe ask for their balances. n2 and n3 have promised to commit, but do not know the outcome. Can they answer?"
    answer: "Not before n1 is back: only n1 can tell them the outcome."
  - {at: 14s, say: "n1 comes back."}
  - {at: 14s, restart: n1}

runs:
  paxos:
    title: three acceptors, one of which may fail
    parameters: {faults: 1}
    timeline:
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both prepare, and lock the accounts."}
      - {at: 5080ms, say: "n1 crashes before it has heard from them."}
      - {at: 5080ms, crash: n1, keep: all}
      - at: 6s
        ask: "kim and zoe ask for their balances. n2 and n3 have promised to commit, but do not know the outcome. Can they answer?"
        answer: "Yes, after a moment: n2 and n3 are two of three acceptors, and can find out the outcome without n1."
      - {at: 14s, say: "n1 comes back."}
      - {at: 14s, restart: n1}
  no-spare:
    title: the coordinator is the only acceptor
    parameters: {faults: 0}
  two-phase:
    title: two-phase commit
    protocol: twopc
    parameters: {}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash, phrase: the coordinator crashes}
      - {note: voted, text: "yes", node: n2, phrase: a participant has promised to commit}
      - {operation: transfer, client: teller, outcome: info, phrase: the teller does not learn the outcome of the transfer}
      - {operation: transfer, side: coordinator, during: after, outcome: ok, phrase: transfers succeed when it is back}
  paxos:
    waits: [{side: participants, longest: "< 2s"}]
    happens:
      - {note: recovering, during: crash, phrase: a participant leads a ballot}
      - {note: chosen, during: crash, phrase: it learns what is chosen}
      - {note: decided, node: n2, during: crash, phrase: n2 decides while the coordinator is down}
      - {note: decided, node: n3, during: crash, phrase: n3 decides while the coordinator is down}
      - {operation: read, side: participants, during: crash, outcome: ok, count: 2, phrase: the accounts are free while it is down}
  no-spare:
    waits: [{side: participants, longest: ">= 7s"}]
    happens:
      - {note: decided, node: n2, during: crash, count: 0, phrase: n2 cannot decide while the coordinator is down}
      - {note: decided, node: n2, during: after, phrase: n2 decides when it is back}
  two-phase:
    waits: [{side: participants, longest: ">= 7s"}]
    happens:
      - {note: decided, node: n2, during: crash, count: 0, phrase: n2 cannot decide while the coordinator is down}
      - {note: decided, node: n2, during: after, phrase: n2 decides when it is back}
