name: list-append
title: List transactions, and the cycles that reveal anomalies
about: |
  Clients append to lists and read them, often several lists in one transaction. Each
  element is appended only once, so a list shows the order in which its elements were
  appended, and thus the order of the transactions. If these dependencies form a cycle,
  no such order exists, and the kind of dependencies in the cycle shows how bad the
  anomaly is. Five protocols keep their transactions in a single order that also
  respects real time, whatever fails. Protocols that guess do not: a client sees half of
  a transaction.
source: Adya, Weak consistency (1999); Kingsbury and Alvaro, Elle, inferring isolation anomalies from experimental observations (VLDB 2020)

# In the commit protocols, n1 owns the lists below h, n2 those below p, n3 the others.
protocol: twopc
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [2ms, 10ms]}, client-delay: 200us}
clients:
  - {name: a, at: n1}
  - {name: b, at: n2}
  - {name: c, at: n3}
workload:
  random: {from: 2s, until: 20s, rate: 2/s, keys: [ann, bob, kim, zoe], mix: {transaction: 1}}
  script:
    - {at: 1s, client: a, transaction: [{append: ann, element: first}, {append: kim, element: first}, {read: zoe}]}
    - {at: 26s, client: a, transaction: [{read: ann}, {read: bob}, {read: kim}, {read: zoe}]}
    - {at: 27s, client: b, transaction: [{read: zoe}, {append: kim, element: last}, {read: kim}]}
    - {at: 28s, client: c, transaction: [{read: ann}, {read: bob}, {read: kim}, {read: zoe}]}
until: 30s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 18s, down: 1}
timeline:
  - {at: 1s, say: "Four lists. Every transaction appends to some and reads some, and no element is ever appended twice."}
  - {at: 5s, say: "A node is cut off from the others, for four seconds."}
  - {at: 5s, partition: {isolate: any}, for: 4s}
  - {at: 12s, say: "A node crashes; whatever its disk had not yet stored is lost."}
  - at: 7s
    ask: "Transactions continue on both sides: one node here, two nodes there. After the partition, may a client find a list in a different order than somebody saw before?"
    answer: "Not here: a request that cannot be answered in the agreed order is not answered at all."
  - {at: 12s, crash: any, keep: none}
  - {at: 15s, restart: all}
  - {at: 26s, say: "All is quiet. What clients read now is checked against everything that was read before."}

# With random transactions, `check` starts before the first one, which keeps the search small.
runs:
  two-phase:
    title: two-phase commit
    check: {from: 999ms}
    parameters: {ranges: "h,p"}
  three-phase:
    title: three-phase commit, where a quorum decides for silent nodes
    check: {from: 999ms}
    protocol: threepc
    parameters: {termination: quorum, ranges: "h,p"}
  paxos-commit:
    title: Paxos Commit
    check: {from: 999ms}
    protocol: paxoscommit
    parameters: {faults: 1, ranges: "h,p"}
  paxos:
    title: every transaction in a slot of Multi-Paxos
    check: {from: 999ms}
    protocol: paxos
  zab:
    title: every transaction broadcast by Zab
    check: {from: 999ms}
    protocol: zab

  guess:
    title: two-phase commit, where a participant in doubt decides on its own
    parameters: {ranges: "h,p", heuristic: abort, heuristic_after: 10}
    links: {delay: 50ms}
    clients:
      - {name: clerk, at: n3, timeout: 10s}
      - {name: ann, at: n1, timeout: 10s}
    workload:
      random: []
      script:
        - {at: 5s, client: clerk, transaction: [{append: ann, element: moved}, {append: kim, element: moved}]}
        - {at: 12s, client: ann, transaction: [{read: ann}, {read: kim}]}
    until: 20s
    timeline:
      - {at: 4s, say: "The clerk appends to two lists in one transaction: to ann's at n1 and kim's at n2. n3 coordinates."}
      - {at: 5120ms, say: "Both have voted YES, and n3 has decided to commit. n1 is cut off before it hears the decision."}
      - {at: 5120ms, partition: {isolate: n1}, for: 5s}
      - at: 6s
        ask: "n1 has promised to commit if told to, but nobody tells it. After a second it gives up waiting and aborts. What will a client see that reads both lists?"
        answer: "Half of a transaction: kim's list has the element, ann's does not."
      - {at: 12s, say: "The link is healed, and n1 has learned that it was wrong. Somebody reads both lists."}
      - {at: 13s, say: "Why: the reader must come before the clerk, because ann's list lacks the element, and after the clerk, because kim's list has it."}

  split:
    title: three-phase commit, where a silent node is treated as dead
    protocol: threepc
    parameters: {termination: simple, timeout: 5, ranges: "h,p"}
    links:
      delay: 50ms
      between:
        - {from: n1, to: n3, delay: 70ms}
        - {from: n3, to: n1, delay: 70ms}
    clients:
      - {name: clerk, at: n1, timeout: 10s}
      - {name: zoe, at: n3, timeout: 10s}
    workload:
      random: []
      script:
        - {at: 5s, client: clerk, transaction: [{append: kim, element: moved}, {append: zoe, element: moved}]}
        - {at: 14s, client: zoe, transaction: [{read: kim}, {read: zoe}]}
    until: 20s
    timeline:
      - {at: 4s, say: "The clerk appends to two lists in one transaction: to kim's at n2 and zoe's at n3. n1 coordinates."}
      - {at: 5203ms, say: "All have voted YES. n2 has precommitted; n3 is cut off before the message arrives."}
      - {at: 5203ms, partition: {isolate: n3}, for: 6s}
      - at: 6s
        ask: "n1 and n2 have precommitted, n3 has not, and each side believes the other to be dead. What will be in kim's list, and what in zoe's?"
        answer: "kim's list gets the element, zoe's does not."
      - {at: 10s, say: "n2 believes that n3 is dead and commits; n3, which has not precommitted, believes that the others are dead and aborts."}
      - {at: 14s, say: "The link is healed. Somebody reads both lists, and finds half of a transaction."}

  lost:
    title: asynchronous primary-backup, and a failover
    protocol: primarybackup
    parameters: {replication: async, reads: local, takeover: timeout, takeover_after: 5}
    check: {operations: 3}
    clients:
      - {name: left, at: n1}
      - {name: right, at: n2, retry: [n3]}
    workload:
      random: []
      script:
        - {at: 2s, client: left, transaction: [{append: ann, element: both}]}
        - {at: 6s, client: left, transaction: [{append: ann, element: left}, {append: kim, element: left}]}
        - {at: 7s, client: left, transaction: [{read: ann}, {read: kim}]}
        - {at: 9s, client: right, transaction: [{append: ann, element: right}]}
        - {at: 16s, client: left, transaction: [{read: ann}, {read: kim}]}
        - {at: 16s, client: right, transaction: [{read: ann}, {read: kim}]}
    until: 20s
    timeline:
      - {at: 2s, say: "n1 is the primary, and acknowledges a transaction before it has shipped it."}
      - {at: 5s, say: "n1 is cut off. It goes on, and clients near it read what it has done alone."}
      - {at: 5s, partition: {isolate: n1}, for: 7s}
      - at: 7500ms
        ask: "n1 has acknowledged an append, and the list was read. n2 has heard nothing of it and takes over. What becomes of what was read?"
        answer: "It is undone: nobody will ever find it in the list again, and n2's append takes its place."
      - {at: 8s, say: "n2 has taken over, and appends to its own version of the list."}
      - {at: 16s, say: "The link is healed. n1 has discarded what it did alone, although clients had read it."}

expect:
  all:
    linearizable: any # lists are checked by isolation level
    strict-serializable: holds
  two-phase:
    serializable: holds
    happens:
      - {fault: partition}
      - {fault: crash}
      - {operation: transaction, outcome: ok, count: ">= 20", phrase: transactions succeed}
      - {operation: transaction, during: after, outcome: ok, count: ">= 5", phrase: and still do when the faults are over}
  three-phase:
    serializable: holds
    happens:
      - {fault: partition}
      - {fault: crash}
      - {operation: transaction, outcome: ok, count: ">= 20", phrase: transactions succeed}
      - {operation: transaction, during: after, outcome: ok, count: ">= 5", phrase: and still do when the faults are over}
  paxos-commit:
    serializable: holds
    happens:
      - {fault: partition}
      - {fault: crash}
      - {operation: transaction, outcome: ok, count: ">= 20", phrase: transactions succeed}
      - {operation: transaction, during: after, outcome: ok, count: ">= 5", phrase: and still do when the faults are over}
  paxos:
    serializable: holds
    happens:
      - {fault: partition}
      - {fault: crash}
      - {operation: transaction, outcome: ok, count: ">= 20", phrase: transactions succeed}
      - {operation: transaction, during: after, outcome: ok, count: ">= 5", phrase: and still do when the faults are over}
  zab:
    serializable: holds
    happens:
      - {fault: partition}
      - {fault: crash}
      - {operation: transaction, outcome: ok, count: ">= 20", phrase: transactions succeed}
      - {operation: transaction, during: after, outcome: ok, count: ">= 5", phrase: and still do when the faults are over}
  guess:
    strict-serializable: violated
    serializable: violated
    consistent-view: violated
    read-committed: any # one half transaction alone does not break it, several may
    ac1: violated
    ac2: any # a crash may take the decision that it was told, and it decides otherwise by itself
    happens:
      - {note: heuristic, text: abort, node: n1}
      - {note: heuristic-damage, node: n1}
  split:
    strict-serializable: violated
    serializable: violated
    consistent-view: violated
    read-committed: any # one half transaction alone does not break it, several may
    ac1: violated
    happens:
      - {note: decided, text: commit, node: n2}
      - {note: decided, text: abort, node: n3}
  lost:
    strict-serializable: violated
    read-uncommitted: violated
    happens:
      - {operation: transaction, client: left, during: partition, outcome: ok, count: 2, phrase: the old primary goes on}
      - {operation: transaction, client: right, during: partition, outcome: ok, phrase: so does the new one}
