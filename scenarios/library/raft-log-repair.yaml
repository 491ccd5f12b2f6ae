name: raft-log-repair
title: Raft repairs a follower's log
about: |
  Each entry of a Raft log has an index, and the term of the leader that created it: 4@2
  means index 4, term 2. Each new leader begins with an empty entry, a no-op. After a
  crash, logs can disagree. How do they become equal again?
conclusion: >-
  A leader finds the last entry on which a follower agrees with it, and overwrites the
  rest. Only entries that were never committed are lost.
source: Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), section 5.3
code:
  - protocols/raft/replication.go Node.onAppendEntries
  - protocols/raft/replication.go Node.onAppendReply
  - protocols/raft/log.go Log.findConflictByTerm

protocol: raft
parameters: {prevote: off}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 1s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: alice, at: n1}
  - {name: bob, at: n1}
  - {name: carol, at: n2}
workload:
  script:
    - {at: 200ms, client: alice, write: x, value: A}
    - {at: 300ms, client: alice, write: x, value: B}
    - {at: 305ms, client: bob, write: x, value: C}
    - {at: 500ms, client: carol, write: x, value: D}
until: 800ms

timeline:
  - {at: 100ms, fire: n1, timer: election}
  - on: {send: AppendEntries, from: n1, to: n3, with: {Entries: A}}
    say: "n1 leads term 1, and appends A at index 2. AppendEntries carries the leader's term, the new entries, the index and term of the entry before them, and how far the log is committed."
    state: {n1: {role: leader, term: 1, log: [no-op, A]}}
  - {at: 290ms, partition: {isolate: n1}}
  - on: {lose: AppendEntries, with: {Entries: C}, count: 2}
    say: "A majority has stored A, so it is committed. Then n1 is cut off. It appends B and C, but they reach nobody."
    state: {n1: {log: [no-op, A, B, C], committed: 2}, n2: {log: [no-op, A]}, n3: {log: [no-op, A]}}
  - {at: 350ms, crash: n1, keep: all}
  - {at: 350ms, heal: all}
  - {at: 400ms, fire: n2, timer: election}
  - on: {return: carol, outcome: ok}
    say: "n1 has crashed. n2 wins term 2, and with n3 it commits its no-op at index 3 and D at index 4."
    shows: [{crash: n1}, {note: elected, node: n2, term: 2}]
    state: {n2: {log: [no-op, A, no-op, D], committed: 4}}
  - {at: 580ms, restart: n1}
  - {at: 600ms, fire: n2, timer: heartbeat}
  - on: {receive: AppendEntries, from: n2, node: n1, with: {Prev.Index: 4, Prev.Term: 2}}
    ask: "n1 is back, and gets n2's heartbeat, an AppendEntries without entries. It names 4@2 as the previous entry. n1 has four entries too. How will it answer?"
    state: {n1: {log: [no-op, A, B, C]}}
    choices:
      - text: "It accepts the heartbeat"
        why: "Having index 4 is not enough: the term must match too. Otherwise n1 would take C for the committed D."
      - text: "It rejects the heartbeat"
        correct: true
        why: "Its entry 4 is from term 1, so it is a different entry."
  - on: {send: AppendReply, from: n1, with: {Rejected: 4}}
    say: "n1 rejects it: at index 4 it has term 1, not term 2. This consistency check is part of every AppendEntries."
  - on: {send: AppendEntries, from: n2, to: n1, with: {Prev.Index: 2, Prev.Term: 1}}
    say: "n2 goes back, and tries index 2 with term 1. Basic Raft goes back one entry at a time. Here the rejection says that n1's entry is from term 1, so n2 skips all of term 2."
  - on: {send: AppendEntries, from: n2, to: n1, with: {Entries: D}}
    ask: "That matches. Logs that share an entry's index and term are equal up to there, so n2 sends only its entries 3 and 4. What happens to B and C?"
    shows: [{send: AppendReply, from: n1, with: {Match.Index: 2}}]
    choices:
      - text: "n1 deletes them"
        correct: true
        why: "A leader has every committed entry, so entries that conflict with its log were never committed."
      - text: "They are placed after D"
        why: "An entry never changes its index. Only a client can submit the command again."
      - text: "They replace n2's entries"
        why: "A leader never overwrites its own log, and D is committed."
  - on: {send: AppendReply, from: n1, with: {Match.Index: 4}}
    say: "n1 truncates its log after index 2, and stores the leader's entries. All three logs are equal. B and C are gone, but no client was told that they succeeded."
    shows: [{truncate: n1}]
    never: [{return: alice, outcome: ok}, {return: bob, outcome: ok}]
    state: {n1: {log: [no-op, A, no-op, D], committed: 4}, n2: {log: [no-op, A, no-op, D]}, n3: {log: [no-op, A, no-op, D]}}

expect:
  all:
    linearizable: any # nobody reads
    log-matching: holds
    state-machine-safety: holds
    happens:
      - {operation: write, outcome: ok, count: 2}
      - {operation: write, outcome: info, count: 2}
