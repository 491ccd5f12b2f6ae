name: raft-snapshot
title: Raft replaces old entries by a snapshot
about: |
  A log cannot grow for ever. From time to time each node saves a snapshot of its data, and
  drops the entries that the snapshot covers. Real systems do so after thousands of
  entries; these nodes do it after four.
conclusion: >-
  A snapshot stands for a committed prefix of the log. A follower that needs entries which
  the leader has dropped gets the snapshot instead.
source: Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), section 7
code:
  - protocols/raft/snapshot.go Node.compactLog
  - protocols/raft/snapshot.go Node.sendSnapshot
  - protocols/raft/snapshot.go Node.onInstallSnapshot
  - protocols/raft/snapshot.go Node.installSnapshot

protocol: raft
parameters: {prevote: off, snapshot: 4, retain: 1}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script:
    - {at: 200ms, client: alice, write: x, value: A}
    - {at: 300ms, client: alice, write: x, value: B}
    - {at: 350ms, client: alice, write: y, value: C}
    - {at: 400ms, client: alice, write: x, value: D}
    - {at: 800ms, client: alice, write: y, value: E}
until: 900ms

timeline:
  - {at: 100ms, fire: n1, timer: election}
  - {at: 250ms, crash: n3, keep: all}
  - say: "n1 leads term 1. All three nodes have its no-op and x=A, and now n3 crashes."
    state: {n1: {role: leader, log: [no-op, A]}, n3: {status: down, log: [no-op, A]}}
  - at: 450ms
    say: "n1 and n2 have committed three more writes. Each has saved a snapshot, without asking the other, and dropped old entries. Only committed entries go into a snapshot, since those never change."
    shows: [{return: alice, outcome: ok, count: 3}]
    state: {n1: {log: [snapshot, C, D]}, n2: {log: [snapshot, C, D]}}
  - {at: 500ms, restart: n3}
  - {at: 550ms, fire: n1, timer: heartbeat}
  - on: {send: AppendReply, from: n3, with: {Rejected: 5}}
    ask: "n3 is back, and rejects the heartbeat, because its log ends at 2@1. It needs entry 3 next, which n1 has dropped. What does n1 send?"
    state: {n3: {log: [no-op, A]}}
    choices:
      - text: "The entries that it still has"
        why: "n3 would reject them: a log may have no gap."
      - text: "Its data, x=D and y=C"
        correct: true
        why: "The entries are gone, but their result is not."
      - text: "Nothing: n3 must ask n2"
        why: "In Raft, entries flow only from the leader."
  - on: {receive: InstallSnapshot, node: n3, with: {Last.Index: 5, Last.Term: 1}}
    ask: "InstallSnapshot brings the data and the list of members. n3 discards its log. The message also names 5@1, the last entry that the data includes. Why must n3 keep that?"
    state: {n3: {log: [snapshot], data: {x: D, y: C}}}
    choices:
      - text: "To undo the snapshot later"
        why: "A snapshot holds only committed entries, so it is never undone."
      - text: "To check the next entry"
        correct: true
        why: "AppendEntries names the previous entry, and a vote compares the last ones. Both need an index and a term."
  - on: {send: AppendReply, from: n3, with: {Match.Index: 6}}
    say: "The next AppendEntries names 5@1 as the previous entry. That matches the snapshot, so n3 appends y=E like any other follower."
    shows: [{receive: AppendEntries, node: n3, with: {Prev.Index: 5, Prev.Term: 1}}]
    state: {n3: {log: [snapshot, E]}}

expect:
  all:
    linearizable: any # nobody reads
    state-machine-safety: holds
