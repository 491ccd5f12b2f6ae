name: paxos-second-proposer
title: Paxos with a second proposer
about: |
  A value is chosen once a majority has accepted it in one ballot, even if nobody knows.
  What if the proposer crashes just then, and another node proposes?
conclusion: >-
  A proposer adopts the reported value with the highest ballot, so a chosen value is never
  replaced.
source: Lamport, Paxos Made Simple (2001), section 2.2
code:
  - protocols/paxos/prepare.go Prepare.handle
  - protocols/paxos/prepare.go Promise.handle
  - protocols/paxos/prepare.go Node.inheritVote

protocol: paxos
parameters: {slots: 1, proposers: all}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: alice, at: n1}
  - {name: bob, at: n3}
until: 400ms

runs:
  one-value:
    title: one earlier value
    topics:
      Paxos: "A later proposer adopts the accepted value with the highest ballot, because that value may be chosen."
    workload:
      script:
        - {at: 100ms, client: alice, write: x, value: A}
        - {at: 200ms, client: bob, write: x, value: B}
    timeline:
      - {on: {receive: Promise, from: n3}, partition: {cut: [n1 -> n3]}}
      - on: {send: Accepted, from: n2, with: {Ballot: "1.1"}}
        say: "n1 proposes alice's A in ballot 1.1. n1 and n2 accept it, so A is chosen. But no node has learned that yet, so A has no ✓. The Accept to n3 is lost."
        shows: [{note: accepted, node: n1, value: A}, {note: accepted, node: n2, value: A}, {lose: Accept, to: n3}]
        state: {n1: {log: [A], committed: 0}, n2: {log: [A], committed: 0}}
      - {crash: n1, keep: all}
      - {heal: all}
      - on: {send: Prepare, from: n3, to: n2, with: {Ballot: "2.3"}}
        say: "n1 has crashed before telling anybody. Now bob asks n3 for B. n3 has never seen A, and sends Prepare with a higher ballot, 2.3."
        shows: [{crash: n1}, {invoke: bob, value: B}]
        never: [{send: Commit}]
        state: {n3: {log: []}}
      - on: {send: Promise, from: n2, with: {Ballot: "2.3", Accepted: A}}
        ask: "n2's Promise for 2.3 reports: I accepted A in ballot 1.1. With n2, n3 has a majority. Which value will its Accept carry?"
        choices:
          - text: "B, because 2.3 is higher"
            why: "n2 and n3 would accept it, and both A and B would be chosen."
          - text: "None until n1 is back"
            why: "n1 may never return. A majority must suffice."
          - text: "A, although bob wants B"
            correct: true
            why: "A may be chosen, so only A is safe."
      - on: {send: Accept, from: n3, to: n2, with: {Ballot: "2.3", Values: A}}
        say: "n3 adopts A: its Accept carries 2.3 and A. It must, because it cannot tell whether A was chosen. If A was, proposing B would get a second value chosen. If A was not, proposing it does no harm."
      - on: {return: bob, outcome: fail}
        say: "A is chosen again, and bob is refused. A chosen value cannot be missed: the majority that accepted it and the majority that promises always share an acceptor, here n2, whose Promise reports it."
        shows: [{note: chosen, node: n3, value: A}]
  two-values:
    title: two earlier values
    clients:
      - {name: alice, at: n1}
      - {name: carol, at: n2}
      - {name: bob, at: n3}
    workload:
      script:
        - {at: 100ms, client: alice, write: x, value: A}
        - {at: 200ms, client: bob, write: x, value: B}
        - {at: 300ms, client: carol, write: x, value: C}
    timeline:
      - {on: {send: Accept, from: n1}, partition: {isolate: n1}}
      - on: {lose: Accept, from: n1, count: 2}
        say: "Start again. This time n1 is cut off, and only n1 accepts A in ballot 1.1. A is not chosen."
        state: {n1: {log: [A], committed: 0}, n2: {log: []}, n3: {log: []}}
      - on: {send: Accepted, from: n2, with: {Ballot: "2.3"}}
        say: "bob asks n3 for B. n2 and n3 promise 2.3 and report no value. So ballot 1.1 has chosen nothing, and their promises ensure that it never will. n3 is free to propose B, and both accept it."
        shows: [{invoke: bob, value: B}, {send: Promise, from: n2}, {note: accepted, node: n3, value: B}, {note: accepted, node: n2, value: B}]
      - {crash: n3, keep: all}
      - {heal: all}
      - on: {send: Promise, from: n1, with: {Ballot: "3.2", Accepted: A}}
        ask: "n3 has crashed, and n1 is reachable. carol asks n2 for C. The promises for 3.2 report A from 1.1 (n1) and B from 2.3 (n2 itself). What will n2 propose?"
        shows: [{crash: n3}, {invoke: carol, value: C}]
        state: {n1: {log: [A]}, n2: {log: [B], committed: 0}}
        choices:
          - text: "A, the first"
            why: "Had A been chosen, ballot 2.3 would have adopted it."
          - text: "B, the latest"
            correct: true
            why: "Ballot 2.3 obeyed the same rule, so it already accounts for all lower ballots."
          - text: "C, since they disagree"
            why: "One of them may be chosen. Indeed B is."
      - on: {note: chosen, node: n2, value: B}
        say: "n2 proposes B, and n1 replaces A. The rule: propose the reported value with the highest ballot, and your own only if no Promise reports any."
        shows: [{send: Accept, from: n2, with: {Ballot: "3.2", Values: B}}]
        state: {n1: {log: [B]}, n2: {log: [B], committed: 1}}

expect:
  all:
    linearizable: any # nobody reads
    agreement: holds
    p2c: holds
    happens:
      - {fault: crash}
      - {note: proposed, text: re-proposed, count: 1}
      - {operation: write, outcome: ok, count: 0}
