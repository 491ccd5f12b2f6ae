name: paxos-log
title: "Multi-Paxos: from one decision to a log"
about: |
  A service needs a sequence of commands, a log. Multi-Paxos chooses one value for each
  numbered slot of the log, and every node executes the slots in order. A proposer that
  has finished phase 1 is called the leader.
conclusion: >-
  Multi-Paxos runs phase 1 once for each leader, and phase 2 once for each command.
source: Lamport, Paxos Made Simple (2001), section 3
code:
  - protocols/paxos/accept.go Node.propose
  - protocols/paxos/accept.go Node.advanceChosen
  - protocols/paxos/prepare.go Node.prepare
  - protocols/paxos/accept.go Node.takeBatch

protocol: paxos
parameters: {proposers: all}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: alice, at: n1}
  - {name: bob, at: n1}
  - {name: carol, at: n3}
workload:
  script:
    - {at: 100ms, client: alice, write: x, value: A}
    - {at: 200ms, client: alice, write: x, value: B}
    - {at: 300ms, client: alice, write: x, value: C}
    - {at: 330ms, client: bob, write: x, value: D}
    - {at: 400ms, client: carol, write: x, value: E}
until: 600ms
topics:
  Paxos: "One leader at a time, as in Chubby and Spanner: phase 1 runs once, and each command takes one round trip."

timeline:
  - on: {note: chosen, node: n1, slot: 1, value: A}
    say: "alice sends the command A to n1. After Prepare, Promise, Accept and Accepted in ballot 1.1, A is chosen for slot 1."
    shows: [{send: Prepare, with: {Ballot: "1.1"}}, {send: Promise}, {send: Accept}, {send: Accepted}]
  - on: {invoke: alice, value: B}
    ask: "Now alice sends B. What will n1 send first to get it chosen for slot 2?"
    choices:
      - text: "Prepare with a new ballot"
        why: "That would be safe but wasteful. Prepare carries no value, so one can serve many slots."
      - text: "Accept with its old ballot"
        correct: true
        why: "Its first Prepare covered every slot from 1 on, and those promises still hold."
      - text: "Commit, since it is the leader"
        why: "Even a leader's value is chosen only when a majority accepts it."
  - on: {note: chosen, node: n1, slot: 2, value: B}
    say: "n1 skips phase 1. Its Accept carries ballot 1.1, slot 2 and B, and B is chosen in one round trip."
    shows: [{send: Accept, with: {Ballot: "1.1", First: 2, Values: B}}]
    never: [{send: Prepare}]
  - {at: 290ms, partition: {isolate: n1}}
  - on: {lose: Accept, from: n1, with: {First: 3, Values: C}, count: 2}
    say: "The network fails. n1 proposes C for slot 3, but both Accept messages are lost."
  - {at: 320ms, heal: all}
  - {at: 320ms, partition: {cut: [n1 -> n3]}}
  - on: {note: accepted, node: n2, slot: 4, value: D}
    say: "A leader need not wait for one slot before it proposes the next. bob's D goes into slot 4, and n2 accepts it. D is chosen, but cannot be executed while slot 3 is open."
    shows: [{note: accepted, node: n1, slot: 4, value: D}]
    state: {n1: {log: [A, B, C, D], committed: 2}}
  - {crash: n1, keep: all}
  - {heal: all}
  - on: {send: Prepare, from: n3, to: n2, with: {Ballot: "2.3", From: 3}}
    say: "n1 has crashed. carol sends E to n3, which takes over. It knows slots 1 and 2, so it sends one Prepare, with ballot 2.3, for all slots from 3 on."
    shows: [{crash: n1}, {invoke: carol, value: E}]
    state: {n3: {log: [A, B], committed: 2}}
  - on: {send: Promise, from: n2, with: {Accepted: D}}
    ask: "n2's Promise reports D in slot 4, and nothing in slot 3. What will n3 propose for slot 3?"
    choices:
      - text: "C, as n1 did"
        why: "Only n1 has C. No Promise reports it, so it cannot have been chosen."
      - text: "D, moved up to close the gap"
        why: "Each slot is a separate decision. D may be chosen in slot 4, so it must stay there."
      - text: "An empty command"
        correct: true
        why: "Any value is safe there, and the gap must be closed before D can be executed."
  - on: {send: Accept, from: n3, to: n2, with: {First: 3, Values: D}}
    say: "n3 fills slot 3 with a no-op, a command that does nothing. In slot 4 it adopts D, as any later proposer must."
    state: {n3: {log: [A, B, no-op, D], committed: 2}}
  - on: {return: carol, outcome: ok}
    say: "The gap is closed, and E is chosen for slot 5 in one round trip. C was never chosen, and alice was never told that it was. Phase 1 runs once per leader, and phase 2 once per command."
    never: [{send: Prepare}, {return: alice, outcome: ok}]
    state: {n3: {log: [A, B, no-op, D, E], committed: 5}}

expect:
  all:
    linearizable: any # nobody reads
    agreement: holds
    prefix: holds
    happens:
      - {note: leading, count: 2}
      - {note: proposed, text: no-op, count: 1}
      - {operation: write, outcome: ok, count: 3}
