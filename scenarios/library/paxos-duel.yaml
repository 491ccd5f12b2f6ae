name: paxos-duel
title: Paxos with two proposers at once
about: |
  alice asks n1 for A, and a moment later bob asks n3 for B. The link between n1 and n3
  is cut, but each of them forms a majority with n2, whose disk is slow. No node
  crashes.
conclusion: >-
  Paxos is always safe, but it makes progress only when one proposer is left alone for
  long enough.
source: Lamport, Paxos Made Simple (2001), section 2.4; Fischer, Lynch and Paterson (JACM 1985)
code:
  - protocols/paxos/prepare.go Node.rejectIfStale
  - protocols/paxos/election.go Reject.handle
  - protocols/paxos/election.go Node.retryElection

protocol: paxos
parameters: {slots: 1, proposers: all}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: alice, at: n1}
  - {name: bob, at: n3}
workload:
  script:
    - {at: 100ms, client: alice, write: x, value: A}
    - {at: 126ms, client: bob, write: x, value: B}
until: 250ms

runs:
  at-once:
    title: impatient proposers
    topics:
      Paxos: "Proposers that start again at once depose each other: this is safe, but nothing is ever chosen."
    parameters: {backoff: off}
    timeline:
      - {at: 50ms, partition: {cut: [n1 <-> n3]}}
      - {at: 50ms, disk: n2, slow: 10ms}
      - on: {send: Accept, from: n1, to: n2, with: {Ballot: "1.1", Values: A}}
        say: "n2 has promised ballot 1.1, so n1 sends Accept with A. But n3's Prepare for the higher ballot 1.3 is already on its way to n2."
        shows: [{receive: Promise, node: n1}, {send: Prepare, from: n3, with: {Ballot: "1.3"}}]
      - on: {receive: Prepare, from: n3, node: n2}
        ask: "The Prepare arrives first, and n2 promises 1.3. What will n2 do with n1's Accept for 1.1?"
        state: {n2: {term: "1.3", log: []}}
        choices:
          - text: "Reject it: 1.1 is too low now"
            correct: true
            why: "n2 is telling n3 that it has accepted nothing. That must stay true for all lower ballots."
          - text: "Accept it: n1 was promised first"
            why: "A promise only excludes lower ballots. If n2 accepted, A would be chosen while n3 feels free to propose B."
      - on: {receive: Accept, from: n1, node: n2}
        say: "n2 keeps its promise and answers Reject, which carries the ballot that it has promised, 1.3. The other Reject answers n1's Heartbeat, a routine sign of life."
        shows: [{send: Reject, from: n2, to: n1, with: {Promised: "1.3"}, count: 2}]
        state: {n2: {log: []}}
      - on: {send: Accept, from: n3, to: n2, with: {Ballot: "1.3", Values: B}}
        ask: "n1 has started again at once, with Prepare 2.1. Just after that, n3 sends Accept with B. If the timing stays like this, which value will be chosen?"
        shows: [{send: Prepare, from: n1, with: {Ballot: "2.1"}}]
        choices:
          - text: "A"
            why: "n3 will retry too, and overtake n1's next Accept."
          - text: "B"
            why: "Prepare 2.1 reaches n2 before this Accept does."
          - text: "Neither"
            correct: true
            why: "Each Prepare arrives just in time to spoil the other's Accept."
      - on: {send: Prepare, from: n3, to: n2, with: {Ballot: "3.3"}}
        say: "n2 has promised 2.1 and rejected B. So n3 starts again with Prepare 3.3, which will spoil n1's next Accept."
        shows: [{send: Reject, from: n2, to: n3, with: {Promised: "2.1"}}]
      - on: {receive: Accept, from: n1, node: n2, with: {Ballot: "4.1"}}
        say: "The ballots climb, and n2 never accepts anything. This duel is a livelock: Paxos never chooses two values, but it may choose none. With unpredictable delays and possible crashes, no deterministic protocol can guarantee a decision (the FLP theorem)."
        never: [{note: chosen}]
        state: {n2: {log: []}}
  backoff:
    title: patient proposers
    parameters: {backoff: on}
    timeline:
      - {at: 50ms, partition: {cut: [n1 <-> n3]}}
      - {at: 50ms, disk: n2, slow: 10ms}
      - on: {receive: Reject, node: n1, count: 2}
        say: "The same start, and n1 is rejected again. But now it backs off: it waits for a random time, whose limit doubles with each failure."
      - on: {note: chosen, node: n3, value: B}
        say: "While n1 waits, n3 finishes both phases, and B is chosen. Progress needs one proposer that is left alone for two round trips. That is why real systems elect a leader, and let only the leader propose."
        never: [{send: Prepare, from: n1}]

expect:
  all:
    linearizable: any # nobody reads
  at-once:
    happens:
      - {note: deposed, count: 4}
      - {note: chosen, count: 0}
  backoff:
    agreement: holds
    happens:
      - {note: deposed, count: 1}
      - {operation: write, client: bob, outcome: ok}
