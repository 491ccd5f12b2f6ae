name: raft-old-term
title: Raft and an entry from an earlier term
about: |
  A committed entry must never be lost. A node votes only for a candidate whose log is
  at least as up to date as its own: the later last term wins, then the longer log. Each
  new leader appends a no-op. Here each message carries at most one entry, and 2@1 means
  index 2, term 1.
conclusion: >-
  An entry of an earlier term is not safe just because a majority stores it. It is
  committed together with an entry of the leader's own term.
source: Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), section 5.4.2 and figure 8
code:
  - protocols/raft/election.go Node.becomeLeader
  - protocols/raft/replication.go Node.advanceCommit
  - protocols/raft/election.go Node.isUpToDate

protocol: raft
parameters: {prevote: off, batch: 1, pipeline: 1}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 1s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script: [{at: 200ms, client: alice, write: x, value: A}]
until: 800ms

runs:
  early-crash:
    title: leaders crash one after another
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 190ms, partition: {isolate: n1}}
      - on: {lose: AppendEntries, with: {Entries: A}, count: 2}
        say: "n1 leads term 1, and appends A at index 2. It is cut off, so nobody else gets A."
        state: {n1: {role: leader, term: 1, log: [no-op, A]}, n2: {log: [no-op]}, n3: {log: [no-op]}}
      - {at: 250ms, crash: n1, keep: all}
      - {at: 250ms, heal: all}
      - {at: 300ms, fire: n3, timer: election}
      - {on: {note: elected, node: n3, term: 2}, partition: {isolate: n3}}
      - on: {lose: AppendEntries, from: n3, to: n2}
        say: "n1 has crashed. n3 wins term 2 with n2's vote, and puts its no-op at index 2. That entry reaches nobody either."
        shows: [{crash: n1}, {send: Vote, from: n2, to: n3}]
        state: {n3: {role: leader, log: [no-op, no-op]}, n2: {log: [no-op]}}
      - {at: 350ms, crash: n3, keep: all}
      - {at: 350ms, heal: all}
      - {at: 360ms, restart: n1}
      # n2 has voted for n3 in term 2, so n1 needs a second election.
      - {at: 370ms, fire: n1, timer: election}
      - {at: 400ms, fire: n1, timer: election}
      - on: {note: elected, node: n1, term: 3}
        say: "n3 has crashed, and n1 is back. It wins term 3, and appends a no-op at index 3. A keeps its old term, 1."
        shows: [{crash: n3}, {restart: n1}]
        state: {n1: {log: [no-op, A, no-op]}}
      - on: {send: AppendReply, from: n2, with: {Match.Index: 2}}
        ask: "n1 has copied A to n2, which confirms it. Two of three nodes now store A. May n1 commit it?"
        state: {n2: {log: [no-op, A]}}
        choices:
          - text: "Yes, a majority has it"
            why: "That suffices only for an entry of the leader's own term. Look at the term of n3's last entry."
          - text: "No, A can still be lost"
            correct: true
            why: "n3's log ends in term 2 and n2's in term 1, so n2 would still vote for n3."
          - text: "No, not until all three have it"
            why: "Raft never needs all nodes. The trouble is A's old term."
      - on: {receive: AppendReply, from: n2, with: {Match.Index: 2}}
        say: "n1 knows that a majority has A, and does not commit it. It sends its no-op from term 3 next."
        shows: [{send: AppendEntries, from: n1, to: n2, with: {Prev.Index: 2}}]
        never: [{note: committed}]
      - {partition: {isolate: n1}}
      - {at: 520ms, crash: n1, keep: all}
      - {at: 520ms, heal: all}
      - {at: 530ms, restart: n3}
      - {at: 550ms, fire: n3, timer: election}
      - {at: 600ms, fire: n3, timer: election}
      - on: {note: elected, node: n3, term: 4}
        say: "The no-op is lost, and n1 crashes. n3 returns and wins term 4: its last entry, from term 2, beats n2's A from term 1."
        shows: [{lose: AppendEntries, from: n1, to: n2}, {crash: n1}, {send: Vote, from: n2, to: n3}]
        state: {n2: {log: [no-op, A]}}
      - on: {truncate: n2}
        say: "n3 overwrites A on n2, although a majority had stored A. Had n1 committed A by counting copies, n3 would now be overwriting a committed entry."
        state: {n2: {log: [no-op, no-op]}}
  late-crash:
    title: one more message arrives
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 190ms, partition: {isolate: n1}}
      - {at: 250ms, crash: n1, keep: all}
      - {at: 250ms, heal: all}
      - {at: 300ms, fire: n3, timer: election}
      - {on: {note: elected, node: n3, term: 2}, partition: {isolate: n3}}
      - {at: 350ms, crash: n3, keep: all}
      - {at: 350ms, heal: all}
      - {at: 360ms, restart: n1}
      # n2 has voted for n3 in term 2, so n1 needs a second election.
      - {at: 370ms, fire: n1, timer: election}
      - {at: 400ms, fire: n1, timer: election}
      - on: {send: AppendReply, from: n2, with: {Match.Index: 3}}
        say: "The same story, until n2 has A. This time n1's no-op from term 3 reaches n2 as well."
        state: {n2: {term: 3, log: [no-op, A, no-op]}}
      - on: {note: committed, node: n1, term: 3}
        say: "A majority now has an entry of n1's own term. n1 commits it, and with it everything before it, including A."
        state: {n1: {log: [no-op, A, no-op], committed: 3}}
      - {at: 520ms, crash: n1, keep: all}
      - {at: 530ms, restart: n3}
      - {at: 550ms, fire: n3, timer: election}
      - {at: 600ms, fire: n3, timer: election}
      - on: {receive: RequestVote, from: n3, node: n2, with: {Term: 4}}
        say: "n1 crashes and n3 tries again, but n2's log now ends in term 3, so n3 gets no vote. A is safe. Hence the rule: a leader counts copies only for entries of its own term."
        shows: [{crash: n1}]
        never: [{send: Vote, to: n3}]
        state: {n2: {log: [no-op, A, no-op]}, n3: {role: candidate}}

expect:
  all:
    linearizable: any # nobody reads
    leader-completeness: holds
    state-machine-safety: holds
  early-crash:
    happens:
      - {note: elected, count: 4}
      - {operation: write, outcome: ok, count: 0}
  late-crash:
    happens:
      - {note: elected, count: 3}
