name: paxos-one-value
title: Paxos chooses one value
about: |
  Three nodes must agree on one value for x, and never change it. Each node is an
  acceptor, which votes on values. A node that a client asks is also a proposer, which
  tries to get a value chosen. Four messages do the work: Prepare, Promise, Accept and
  Accepted.
conclusion: >-
  A value is chosen once a majority has accepted it in one ballot. That takes two round
  trips.
source: Lamport, Paxos Made Simple (2001), section 2.2
code:
  - protocols/paxos/prepare.go Node.prepare
  - protocols/paxos/prepare.go Prepare.handle
  - protocols/paxos/accept.go Accept.handle
  - protocols/paxos/accept.go Accepted.handle

protocol: paxos
parameters: {slots: 1, proposers: all}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links:
  delay: 10ms
  client-delay: 1ms
  between: [{from: n1, to: n3, delay: 16ms}, {from: n3, to: n1, delay: 16ms}]
clients:
  - {name: alice, at: n1}
  - {name: bob, at: n3}
workload:
  script:
    - {at: 100ms, client: alice, write: x, value: A}
    - {at: 200ms, client: bob, write: x, value: B}
until: 300ms
topics:
  Paxos: "Prepare and Promise reserve a ballot, Accept and Accepted choose a value: a majority suffices for each."

timeline:
  - on: {invoke: alice, value: A}
    say: "alice asks n1 for the value A, so n1 becomes a proposer. It gives its attempt a unique number, the ballot: 1.1 means round 1 of node 1. Ballots are compared by round, then by node."
  - on: {send: Prepare, from: n1, to: n3, with: {Ballot: "1.1"}}
    say: "Phase 1. n1 sends Prepare, which carries only the ballot, 1.1, and no value. It asks each acceptor: will you refuse all lower ballots from now on?"
    shows: [{send: Prepare, from: n1, to: n2}]
  - on: {send: Promise, from: n2, with: {Ballot: "1.1"}}
    say: "n2 agrees, and answers Promise. A Promise carries the promised ballot, 1.1, and the last value that the acceptor has accepted, with that value's ballot. n2 has accepted nothing yet."
    state: {n2: {term: "1.1", log: []}}
  - on: {send: Promise, from: n3}
    ask: "n1 is an acceptor too, and has promised its own ballot. n3's link is slow. What will n1 do when n2's Promise arrives?"
    state: {n1: {term: "1.1"}}
    choices:
      - text: "Wait for n3's Promise"
        why: "Then one crashed node would stop Paxos. A majority, two of three, is enough."
      - text: "Ask the acceptors to accept A"
        correct: true
        why: "n1 and n2 are a majority, and neither has accepted a value, so n1 may propose its own."
      - text: "Tell alice that A is chosen"
        why: "A promise is not a vote for a value. No other acceptor has even seen A."
  - on: {send: Accept, from: n1, to: n3, with: {Ballot: "1.1", Values: A}}
    say: "Phase 2. With promises from a majority, n1 sends Accept, which carries the ballot and a value: 1.1 and A. n1 accepts A itself, too."
    shows: [{receive: Promise, from: n2}]
    never: [{receive: Promise, from: n3}]
    state: {n1: {log: [A], committed: 0}}
  - on: {send: Accepted, from: n2, with: {Ballot: "1.1"}}
    say: "n2 has promised no higher ballot, so it accepts A, writes that to disk, and answers Accepted. Accepted carries the ballot, 1.1. That identifies the value, because a ballot has only one."
    shows: [{note: accepted, node: n2, value: A}]
  - ask: "n1 and n2 have accepted A, but n1 has not heard from n2. n3 has not seen A. Could another value still be chosen?"
    state: {n1: {log: [A], committed: 0}, n2: {log: [A], committed: 0}, n3: {log: []}}
    choices:
      - text: "Yes, until n1 receives Accepted"
        why: "That message only lets n1 learn the result. The votes are on disk even if it is lost."
      - text: "Yes, until n3 accepts A"
        why: "n3 alone is no majority. Every majority includes n1 or n2."
      - text: "No, A is already chosen"
        correct: true
        why: "A value is chosen as soon as a majority has accepted it in one ballot, even if nobody knows yet."
  - on: {send: Commit, from: n1, to: n3}
    say: "n2's Accepted arrives. n1 now knows that a majority has accepted A in one ballot: A is chosen. It answers alice, and spreads the news with Commit."
    shows: [{receive: Accepted, from: n2}, {note: chosen, node: n1, value: A}]
    never: [{receive: Accepted, from: n3}]
  - on: {return: bob, outcome: fail}
    say: "Later bob asks n3 for B, and is refused: all three nodes have learned A. Choosing it took two round trips to a majority: Prepare and Promise, then Accept and Accepted."
    shows: [{return: alice, outcome: ok}]
    state: {n1: {log: [A], committed: 1}, n2: {log: [A], committed: 1}, n3: {log: [A], committed: 1}}

expect:
  all:
    linearizable: any # nobody reads
    agreement: holds
    happens:
      - {note: chosen, count: 1}
      - {operation: write, client: alice, outcome: ok}
      - {operation: write, client: bob, outcome: fail}
