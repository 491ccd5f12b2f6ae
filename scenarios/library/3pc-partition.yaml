name: 3pc-partition
title: A silent node is not necessarily dead
about: |
  Three-phase commit survives a crash because it treats a silent node as dead. In a
  partition that is wrong. The side that has precommitted commits and the other side
  aborts: one transaction ends in two ways. With quorums only one side may decide, and
  the other waits until the partition is healed.
source: Skeen, A quorum-based commit protocol (1982); Keidar and Dolev, Increasing the resilience of distributed and replicated database systems (1998)

protocol: threepc
# ann's account is on n1, kim's on n2, zoe's on n3.
parameters: {ranges: "h,p", timeout: 5}

cluster: {nodes: 3, tick: 100ms}
links:
  delay: 50ms
  # zoe's branch is farther away: n3 votes last, and hears last.
  between:
    - {from: n1, to: n3, delay: 70ms}
    - {from: n3, to: n1, delay: 70ms}
clients:
  - {name: teller, at: n1, side: coordinator, timeout: 3s}
  - {name: kim, at: n2, side: kim, timeout: 2s}
  - {name: zoe, at: n3, side: zoe, timeout: 20s}
  - {name: auditor, at: n3, side: auditor, timeout: 1s}
initial: {ann: 100, kim: 100, zoe: 100}
workload:
  script:
    - {at: 1s, client: teller, transfer: {from: ann, to: kim, amount: 5}}
    # The transfer that is in flight when the link is cut.
    - {at: 5s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 8s, client: kim, read: kim}
    - {at: 8s, client: zoe, read: zoe}
    - {at: 9s, client: teller, transfer: {from: ann, to: kim, amount: 1}}
    - {at: 20s, client: teller, transfer: {from: ann, to: zoe, amount: 1}}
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
  - {at: 4900ms, say: "Watch which nodes have precommitted when the partition begins: each side has nothing else to go by."}
  - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). All vote YES."}
  - {at: 5203ms, say: "n1 has told both to precommit. n2 has done so; n3 is cut off before the message arrives."}
  - {at: 5203ms, partition: {isolate: n3}}
  - at: 5500ms
    ask: "No node is dead. n1 and n2 have precommitted; n3 has not, and is alone. What does each side do?"
    answer: "n1 and n2 are a quorum, and commit. n3 alone is not, so it waits until the partition is healed."
  - {at: 10s, say: "Why: a silent node may be dead or only cut off. If a decision takes a quorum, at most one side can decide."}
  - {at: 15s, say: "The partition is healed."}
  - {at: 15s, heal: all}
  - {at: 21s, say: "Try in `step`: compare the runs (R); or cut n3 off (p) before anybody has precommitted. How does it end?"}

runs:
  simple:
    title: a silent node is treated as dead
    parameters: {termination: simple}
    check: {from: 4900ms, clients: 1, timeout: 2} # a longer timeout takes more steps and shows nothing more
    timeline:
      - {at: 4900ms, say: "Watch which nodes have precommitted when the partition begins: each side has nothing else to go by."}
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). All vote YES."}
      - {at: 5203ms, say: "n1 has told both to precommit. n2 has done so; n3 is cut off before the message arrives."}
      - {at: 5203ms, partition: {isolate: n3}}
      - at: 5500ms
        ask: "No node is dead. n1 and n2 have precommitted; n3 has not, and is alone. What does each side do?"
        answer: "Each side believes that the other is dead, and decides alone: n1 and n2 commit, n3 aborts."
      - {at: 10s, say: "Why: a silent node may be dead or only cut off. Where each side may decide alone, both do."}
      - {at: 15s, say: "The partition is healed."}
      - {at: 15s, heal: all}
      - {at: 21s, say: "Try in `step`: compare the runs (R); or cut n3 off (p) before anybody has precommitted. How does it end?"}
  quorum:
    title: quorums, and no node ever changes sides
    parameters: {termination: quorum}
    check: {from: 4999ms, clients: 1}
  e3pc:
    title: quorums, and a majority may adopt a later attempt
    parameters: {termination: e3pc}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: partition, phrase: a partition happens}
      - {note: decided, text: commit, node: n1, during: partition, phrase: the coordinator commits during the partition}
      - {note: decided, text: commit, node: n2, during: partition, phrase: so does the participant on its side}
      - {operation: transfer, side: coordinator, during: partition, outcome: ok, phrase: the side with two nodes serves others}
      - {operation: transfer, side: coordinator, during: after, outcome: ok, phrase: transfers succeed once healed}
  simple:
    ac1: violated
    conservation: violated
    linearizable: any
    waits: [{side: zoe, longest: "< 1s"}]
    happens:
      - {note: decided, text: abort, node: n3, during: partition, phrase: the isolated participant aborts}
      - {note: split, phrase: "once healed, they find that the transaction is split"}
  quorum:
    linearizable: holds
    waits: [{side: zoe, longest: ">= 6s"}]
    happens:
      - {note: stuck, text: no quorum, node: n3, during: partition, phrase: "the isolated participant waits, for it has no quorum"}
      - {note: decided, text: commit, node: n3, during: after, phrase: it commits once healed}
      - {note: split, count: 0, phrase: no transaction is split}
  e3pc:
    linearizable: holds
    waits: [{side: zoe, longest: ">= 6s"}]
    happens:
      - {note: stuck, text: no quorum, node: n3, during: partition, phrase: "the isolated participant waits, for it has no quorum"}
      - {note: decided, text: commit, node: n3, during: after, phrase: it commits once healed}
      - {note: split, count: 0, phrase: no transaction is split}
