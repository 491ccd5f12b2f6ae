name: raft-election
title: Raft elects a leader
about: |
  In Raft one leader appends commands to a log, and followers copy it. Time is divided
  into numbered terms. A follower that hears no leader for a random time starts an
  election for the next term.
conclusion: >-
  A node votes once in a term, and only for a log that is at least as up to date as its own.
  So a term has at most one leader, and that leader has every committed entry.
source: Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), sections 5.2 and 5.4.1
code:
  - protocols/raft/election.go Node.campaign
  - protocols/raft/election.go Node.onRequestVote
  - protocols/raft/election.go Node.becomeLeader
  - protocols/raft/election.go Node.isUpToDate

protocol: raft
parameters: {prevote: off}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 1s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script: [{at: 200ms, client: alice, write: x, value: A}]
until: 600ms

timeline:
  - {at: 100ms, fire: n1, timer: election}
  - on: {send: RequestVote, from: n1, to: n3, with: {Term: 1}}
    say: "n1 times out first. It becomes a candidate for term 1, votes for itself, and sends RequestVote. That carries the term, and the index and term of its last log entry: 0, as its log is empty."
    state: {n1: {role: candidate, term: 1}}
  - {at: 107ms, fire: n3, timer: election}
  - on: {send: Vote, from: n2, to: n1}
    ask: "n2 votes for n1. But n3 has timed out too, and also wants term 1. Will n2 vote for n3 as well?"
    shows: [{send: RequestVote, from: n3, to: n2, with: {Term: 1}}]
    choices:
      - text: "Yes, the later request wins"
        why: "Then both would have two votes, and term 1 would have two leaders."
      - text: "No, the first request wins"
        correct: true
        why: "A node votes once per term, so only one candidate can get a majority."
  - on: {note: elected, node: n1, term: 1}
    say: "n3 gets no vote from n2. (The paper sends a refusal; our Raft stays silent.) n1 has two votes of three, and leads term 1. It appends a no-op, an empty entry, and sends it in AppendEntries."
    shows: [{receive: RequestVote, from: n3, node: n2}, {send: AppendEntries, from: n1}]
    never: [{send: Vote, to: n3}]
    state: {n1: {role: leader, log: [no-op]}}
  - on: {receive: AppendEntries, node: n3}
    say: "n3 hears from a leader of its term, and becomes a follower. Had nobody won, random timeouts would make another tie unlikely."
    state: {n3: {role: follower, term: 1}}
  - {at: 190ms, partition: {cut: [n1 -> n3]}}
  - on: {return: alice, outcome: ok}
    say: "alice writes A. It reaches n2, but not n3. A majority has stored the entry, so n1 commits it: A must never be lost."
    state: {n1: {log: [no-op, A], committed: 2}, n2: {log: [no-op, A]}, n3: {log: [no-op]}}
  - {at: 280ms, crash: n1, keep: all}
  - {at: 280ms, heal: all}
  - {at: 300ms, fire: n3, timer: election}
  - on: {send: RequestVote, from: n3, to: n2, with: {Term: 2}}
    ask: "n1 has crashed. n3 times out first, and requests votes for term 2. Its last entry is 1@1: index 1, term 1. n2 has not voted in term 2. Will it vote for n3?"
    shows: [{crash: n1}]
    choices:
      - text: "No, n3's log is behind"
        correct: true
        why: "n3's log lacks A. As the leader, n3 would overwrite a committed entry."
      - text: "Yes, n3's term is higher"
        why: "n2 adopts the higher term, but a vote also depends on the logs."
      - text: "Yes, and it sends A along"
        why: "Paxos does that. In Raft, entries flow only from leader to follower."
  - on: {receive: RequestVote, from: n3, node: n2}
    say: "n2 adopts term 2, but withholds its vote: a candidate's log must be at least as up to date as the voter's. Logs are compared by the term of their last entry, then by length."
    never: [{send: Vote, to: n3}]
    state: {n2: {role: follower, term: 2}}
  - {at: 400ms, fire: n2, timer: election}
  - on: {note: elected, node: n2, term: 3}
    say: "Then n2 times out. Its log is up to date, so n3 votes for it, and n2 leads term 3."
    shows: [{send: Vote, from: n3, to: n2}]
    never: [{send: Vote, to: n3}]
  - on: {note: leading, node: n2}
    say: "n2 copies A to n3. Every leader has all committed entries, because the majority that stored an entry and the majority that votes always share a node, and that node refuses a candidate without the entry."
    state: {n2: {committed: 3}, n3: {log: [no-op, A, no-op]}}

expect:
  all:
    linearizable: any # nobody reads
    election-safety: holds
    leader-completeness: holds
    happens:
      - {note: elected, count: 2}
      - {note: elected, node: n3, count: 0}
      - {operation: write, outcome: ok}
