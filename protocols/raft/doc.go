// Package raft is the Raft consensus algorithm as a production system needs it. Section
// numbers refer to Ongaro, "Consensus: Bridging Theory and Practice" (Stanford, 2014).
//
// It is also the example to read before writing a protocol of your own: everything that the
// lab knows about Raft is in this folder.
//
// # The protocol in a page
//
// Time is divided into terms, each with at most one leader. The leader appends commands to
// its log and copies it to the others. An entry of its term that a majority has on disk is
// committed, and so is everything before it. Only a server that has all committed entries
// can be elected. Every server applies the committed entries, in order, to its state machine.
//
// These functions follow the rules of figure 3.1:
//
//	rule                                              function
//	adopt a later term, and reject an earlier one     checkTerm
//	on an election timeout, start an election         onElectionTimeout, campaign
//	vote once, and only for a log that is up to date  onRequestVote, isUpToDate
//	with a majority of votes, become the leader       tallyVote, becomeLeader
//	append a client's command, and send it            propose, replicate
//	append entries only after a matching one          onAppendEntries, appendEntries
//	after a rejection, try an earlier index           onAppendReply
//	commit what a majority has from this term         advanceCommit
//	a follower commits as far as its log matches      onAppendEntries
//	apply the committed entries in order              commitTo
//
// The files follow the thesis too:
//
//   - election.go: terms, votes, pre-vote and check-quorum (sections 3.4, 3.6.1, 6.2, 9.6). Pre-vote takes the
//     place of section 4.2.3: a node ignores RequestVote while it hears a leader only with reads=lease.
//   - replication.go, log.go: AppendEntries and the commit rule (sections 3.5, 3.6.2).
//   - flow_control.go: batching and pipelining, as fast as each link allows (section 10.2).
//   - storage.go: what must be on disk before which message (section 3.8).
//   - transfer.go: leadership transfer (section 3.10).
//   - membership.go: learners, single-server changes and joint consensus (chapter 4).
//   - snapshot.go: log compaction, and snapshots sent in chunks (chapter 5).
//   - client.go: forwarding to the leader, and exactly-once sessions (sections 6.2, 6.3).
//   - read.go: linearizable reads by read index or by lease (section 6.4).
//   - recovery.go: restarts, lost disks and damaged records.
//   - gray_failure.go: stalled disks, and leaders that are heard but cannot replicate.
//   - large_entries.go: silence is measured on bytes, so an entry may need any time to cross a link.
//
// # How it fits into the lab
//
//   - node.go has Step, through which every event arrives. Start reading there.
//   - state.go and messages.go have the plain data. Messages that depend on the disk are
//     [protocols.DurableClaim]s, which the checker compares with the sender's disk as they are sent.
//   - protocol.go has the description that the catalogue lists.
//   - lab_invariants.go checks election safety, log matching, leader completeness and state
//     machine safety, from the notes that nodes emit.
//   - lab_observer.go checks each step of a node against the thesis's rules for one server.
//   - lab_mutants.go has well-known bugs, which prove that the checks can fail.
//   - testdata has script tests: small scripted runs with their expected output.
//
// # Premises of the proof
//
// Each premise is followed by the step rules, invariants and assertions that guard it.
//
//   - Terms never decrease, and a message of an earlier term changes nothing: monotonic-state,
//     stale-message, and an assertion in Step.
//   - A server votes once in a term: monotonic-state, and an assertion in saveVote.
//   - It votes only for a log that is up to date, and a leader has a quorum's votes: election-quorum.
//   - Terms, votes and entries are on disk before they count, and survive a restart: force-order,
//     recovery.
//   - A leader only appends. A follower appends only after a matching entry, and drops only entries
//     that conflict: monotonic-state, and assertions in log.go.
//   - A leader commits by counting only entries of its own term, and a follower commits only what
//     matches its leader's log: commit-quorum.
//   - Members change one step at a time, after an entry of the leader's term is committed:
//     membership-change, and an assertion in proposeConfiguration.
//   - Entries are applied in order, and only committed ones are compacted: assertions in commitTo,
//     installSnapshot and assertState.
//   - A read is confirmed by replies to heartbeats that were sent after it began: read-quorum.
//   - A lease is counted from the sending of the heartbeat. A grant binds until it ends, despite
//     restarts and new terms, unless the leader has handed over: lease-grant.
//
// # What it assumes
//
// Progress needs links that carry one command within the election timeout, and one chunk of a
// snapshot within four. A larger command interrupts service until the timeouts have grown to suit it.
//
// Links may lose, duplicate, delay and reorder messages, but not forge them. Safety depends on
// clocks only with reads=lease; read.go states the bound. Any minority of the voters may lose
// their disks at a time without the loss of an acknowledged write, provided that a replaced
// disk, even an older copy of the same one, has a new [protocols.Disk.Serial]. If a disk is
// rolled back unnoticed, a node halts when its leader contradicts a committed entry; it cannot
// notice a different entry with the same term and index.
package raft
