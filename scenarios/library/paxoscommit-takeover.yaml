name: paxoscommit-takeover
title: Paxos Commit loses its coordinator
about: |
  In two-phase commit, participants that have voted yes must wait for a crashed
  coordinator. Paxos Commit has each participant's vote chosen by Paxos, and commits if
  all chosen votes are yes. Here all three nodes are acceptors. n1 coordinates, and n2
  and n3 each hold an account.
conclusion: >-
  Paxos Commit stores each vote at a majority, so another node can finish what the
  coordinator began.
source: Gray and Lamport, Consensus on Transaction Commit (TODS 2006)
code:
  - protocols/commit/paxoscommit/acceptor.go Node.onProposePrepared
  - protocols/commit/paxoscommit/leader.go Node.startBallot
  - protocols/commit/paxoscommit/leader.go Node.onPhase1b
  - protocols/commit/paxoscommit/coordinator.go Node.onPhase2b

protocol: paxoscommit
# kim's account is on n2, and zoe's on n3.
parameters: {ranges: "h,p", faults: 1}
cluster: {nodes: 3, tick: 100ms, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: teller, at: n1}]
initial: {kim: 100, zoe: 100}
workload:
  script: [{at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}]
until: 1500ms

runs:
  both-voted:
    title: both votes reach n2
    timeline:
      - on: {send: Prepare, from: n1, to: n3}
        say: "The teller moves 30 from kim, on n2, to zoe, on n3. As in two-phase commit, n1 asks both to vote, with Prepare."
        shows: [{send: Prepare, from: n1, to: n2}]
      - on: {send: ProposePrepared, from: n3, to: n2}
        say: "Both lock their accounts and vote yes, which is called prepared. ProposePrepared carries each vote to a majority of the acceptors, n1 and n2, instead of the coordinator alone."
        shows: [{note: voted, node: n2, text: "yes"}, {note: voted, node: n3, text: "yes"}, {send: ProposePrepared, to: n1, count: 2}]
      - {crash: n1, keep: all}
      - on: {note: accepted, node: n2}
        ask: "n1 has crashed for good. Acceptor n2 has accepted both votes in ballot 0, which is reserved for the participants. What will the participants do when they time out?"
        shows: [{crash: n1}, {note: accepted, node: n2, count: 2}]
        choices:
          - text: "Keep their locks, and wait for n1"
            why: "In two-phase commit they must. Here the outcome depends only on the acceptors, and a majority is up."
          - text: "Abort, since n1 is silent"
            why: "For all they know, n1 accepted both votes and announced a commit."
          - text: "Commit without n1"
            correct: true
            why: "Any node can finish the Paxos ballots, and it must adopt the accepted votes."
      - on: {send: Phase1a, from: n2, to: n3}
        say: "n2 times out and takes over as coordinator, with ballot 1.2. Phase1a and Phase1b are Paxos's Prepare and Promise: they find out which votes have been accepted."
        shows: [{timer: timeout, node: n2}]
      - on: {send: Phase2a, from: n2, to: n3, with: {Values: prepared}}
        say: "A majority has promised, and n2's own acceptor reports both votes. So n2 proposes prepared for both in Phase2a, which is Paxos's Accept."
        shows: [{receive: Phase1b, from: n3}]
        never: [{send: Phase2a, with: {Values: aborted}}]
      - on: {note: decided, node: n3, text: commit}
        say: "n3 accepts, with Phase2b, so both votes are chosen. n2 announces the commit with Decide, and both unlock their accounts. n1 is still down."
        shows: [{receive: Phase2b, from: n3}, {receive: Decide, from: n2}, {note: decided, node: n2, text: commit}]
        never: [{restart: n1}]
  vote-lost:
    title: one vote is lost
    timeline:
      - {on: {send: ProposePrepared, from: n3, to: n2}, partition: {cut: [n3 -> n2]}, for: 50ms}
      - {crash: n1, keep: all}
      - on: {lose: ProposePrepared, from: n3, to: n2}
        say: "Start again. Both vote yes and n1 crashes, but this time n3's vote is lost on its way to n2. To save a disk write, an acceptor accepts all votes together, so n2 accepts neither."
        shows: [{note: voted, text: "yes", count: 2}, {crash: n1}]
        never: [{note: accepted}]
      - on: {send: Phase2a, from: n2, to: n3, with: {Values: aborted}}
        say: "n2 times out and takes over. n2 and n3, a majority, report no accepted vote. So none can have been chosen, and n2 is free to propose aborted."
        shows: [{receive: Phase1b, from: n3}]
        never: [{note: accepted}]
      - on: {note: decided, node: n3, text: abort}
        say: "Both abort and unlock. Either way nobody waits for the coordinator, as long as a majority of the acceptors is up. Two-phase commit is Paxos Commit with a single acceptor, the coordinator."
        shows: [{note: decided, node: n2, text: abort}]

expect:
  all:
    linearizable: any # nobody reads
    ac1: holds
    agreement: holds
    happens:
      - {note: recovering, node: n2, during: crash}
      - {note: decided, during: crash, count: 2}
