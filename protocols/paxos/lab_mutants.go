package paxos

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/grayfailure"
)

// mutantList lists the deliberately buggy variants of Paxos (see package mutant).
type mutantList struct{}

// Mutants returns the known bugs that can be planted in Paxos to test that the checkers find them.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants are the known Paxos bugs that the checkers must detect.
var mutants = []protocols.Mutant{
	// Bugs of acceptors and learners.
	{
		Name: "paxos-promise-not-persisted", Property: "promise",
		Bug:      "an acceptor promises a ballot that is not on its disk, and forgets it in a crash",
		Source:   "Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1 (disks that forget)",
		Scenario: "paxos-rough-links", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "growth"},
		Rule:  mutant.Around(forgetPromises),
	},
	{
		Name: "paxos-accept-keeps-promise", Property: "promise",
		Bug:      "an acceptor accepts in a ballot it did not promise, and later promises a lower one",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2; missing in many descriptions of the accept step",
		Scenario: "paxos-late-ballots", Seeds: 1000,
		TortureScenario: "paxos-lost-prepares",
		Check:           protocols.MutantCheck{DefaultModel: "restarting-acceptors"},
		Rule:            mutant.Around(acceptWithoutPromising),
	},
	{
		Name: "paxos-failed-fsync-believed", Property: "force-order",
		Bug:      "a failed fsync is retried, succeeds, and is trusted, although the pages are lost",
		Source:   "PostgreSQL before 11.2 (fsyncgate, 2018); Rebello et al.: Can Applications Recover from fsync Failures? (USENIX ATC 2020)",
		Scenario: "paxos-rough-links", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "long-logs"},
		Rule:  mutant.IgnoreFsyncErrors[*Node](Vote{}, nil), // a page of zeros
	},
	{
		Name: "paxos-empty-disk-votes", Property: "agreement",
		Bug:      "a node whose disk was lost votes with the empty one as if it were its first",
		Source:   "ZOOKEEPER-261; Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1",
		Scenario: "paxos-lost-disk", Seeds: 1000,
		TortureScenario: "paxos-lost-disk",
		Check:           protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:            mutant.IgnoreDiskLoss,
	},
	{
		Name: "paxos-promise-omits-executed", Property: "agreement",
		Bug:      "a promise omits slots that the acceptor has executed",
		Source:   "ailidani/paxi: HandleP1a answers with the slots that are not executed",
		Scenario: "isolated-voter", Seeds: 1000,
		TortureScenario: "paxos-returning-leader",
		Check:           protocols.MutantCheck{DefaultModel: "reads"},
		Rule:            mutant.AlterSent(func(p *Promise) { p.Chosen = 0 }),
	},
	{
		Name: "paxos-executes-past-hole", Property: "prefix",
		Bug:      "a learner that lacks a slot continues with the next",
		Source:   "van Renesse, Altinbuken: Paxos Made Moderately Complex (2015), section 2.1: slot_out forbids this",
		Scenario: "paxos-rough-links", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.Before(fillHoles),
	},

	{
		Name: "paxos-learns-any-ballot", Property: "prefix",
		Bug:      "a learner takes its own vote for the chosen value, although it was cast in an earlier ballot",
		Source:   "Ongaro: Consensus (2014), appendix A.2, question 4",
		Scenario: "paxos-rough-links", Seeds: 1000,
		Check: protocols.MutantCheck{
			Bounds: protocols.ParseSettings("slots=1 operations=1 links=datagram crashes=0 losses=0 edits=0"), Violates: "prefix", Steps: 9,
		},
		Rule: mutant.Before(learnOwnVotes),
	},
	{
		Name: "paxos-vote-takes-promised-ballot", Property: "recovery",
		Bug:      "an acceptor does not store the ballot of its vote, and takes its promise for it after a restart",
		Source:   "MIT 6.824, quiz 1 of 2014, question 6",
		Scenario: "paxos-restarts", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "restarting-acceptors"},
		Rule:  mutant.Before(raiseVoteBallots),
	},
	// Bugs of proposers.
	{
		Name: "paxos-own-value-proposed", Property: "agreement",
		Bug:      "a candidate proposes its own value, ignoring what the promises report",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2: invariant P2c forbids this",
		Scenario: "paxos-rough-links", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.AlterReceived(func(p *Promise) { p.Accepted = nil }),
	},
	{
		Name: "paxos-any-accepted-value", Property: "p2c",
		Bug:      "a candidate proposes any accepted value, not that of the highest ballot",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2; a classic of student solutions",
		Scenario: "paxos-duelling-proposers", Seeds: 1000,
		TortureScenario: "paxos-returning-leader",
		Check:           protocols.MutantCheck{DefaultModel: "partitions"},
		Rule:            mutant.AlterReceived(invertVoteBallots),
	},
	{
		Name: "paxos-quorum-too-small", Property: "agreement",
		Bug:      "a quorum is any set of nodes with twice its size at least n-1",
		Source:   "a classic of student solutions: 2*acks >= n-1",
		Scenario: "paxos-duelling-proposers", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "leases"},
		Rule:  mutant.AlterState(shrinkQuorums),
	},
	{
		Name: "paxos-ballots-not-unique", Property: "one-value-a-ballot",
		Bug:      "a ballot is a number without the node that made it",
		Source:   "Lamport: The Part-Time Parliament (TOCS 1998), condition B1",
		Scenario: "paxos-duelling-proposers", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "competing-proposers"},
		Rule:  mutant.Around(shareBallots),
	},
	{
		Name: "paxos-reconfigure-unprepared", Property: "p2c",
		Bug:      "a leader proposes to new members that have not promised its ballot",
		Source:   "Ongaro: bug in single-server membership changes (raft-dev, 2015): a change before an entry of the leader's own term is committed",
		Scenario: "paxos-reconfigure", Seeds: 1000,
		TortureScenario: "paxos-reconfigure",
		Check:           protocols.MutantCheck{DefaultModel: "growth"},
		Rule:            mutant.After(assumePromises),
	},

	// Bugs in reads, leases and sessions.
	{
		Name: "paxos-lease-without-drift", Property: "lease",
		Bug:      "a leader relies on its lease for as long as it was granted, ignoring clock drift",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 5: clock drift",
		Scenario: "paxos-leader-lease-skew", Seeds: 1000,
		TortureScenario: "paxos-drifting-clocks",
		Check:           protocols.MutantCheck{DefaultModel: "leases"},
		Rule:            mutant.AlterState(func(n *Node) { n.Options.HolderLease = n.Options.GranterLease }),
	},
	{
		Name: "paxos-lease-forgotten", Property: "lease",
		Bug:      "a restarted node has forgotten that it granted a lease, and helps to elect another leader",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 2: after a crash the longest lease is waited for",
		Scenario: "paxos-restarts", Seeds: 1000,
		TortureScenario: "paxos-restarts",
		Check:           protocols.MutantCheck{DefaultModel: "leases-and-crashes"},
		Rule:            mutant.After(forgetGrants),
	},
	{
		Name: "paxos-lease-overridden", Property: "lease",
		Bug:      "a candidate counts its own promise, although the lease it granted the leader has not expired",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 2: a lease binds the node that grants it",
		Scenario: "paxos-granted-lease", Seeds: 1000,
		TortureScenario: "paxos-granted-lease",
		Check:           protocols.MutantCheck{DefaultModel: "leases-and-crashes"},
		Rule:            mutant.Before(overrideGrant),
	},
	{
		Name: "paxos-lease-replaced", Property: "lease-grant",
		Bug:      "a heartbeat, even a late one of a former leader, ends the lease that was granted to another node",
		Source:   "an earlier version of this package; sofa-jraft #25",
		Scenario: "paxos-restarts", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "leases-and-crashes"},
		Rule:  mutant.After(forgetEarlierGrants),
	},
	{
		Name: "paxos-read-index-reused", Property: "linearizable",
		Bug:      "a read index is also used for reads that arrived after it was requested",
		Source:   "etcd #20418: a read index reused across retries",
		Scenario: "paxos-reads", Seeds: 1000,
		TortureScenario: "paxos-slow-replica",
		Check:           protocols.MutantCheck{DefaultModel: "late-reads"},
		Rule:            mutant.Before(reuseIndex),
	},
	{
		Name: "paxos-leader-ends-sessions", Property: "linearizable",
		Bug:      "a leader, deposed or not, ends sessions on its own instead of through the log",
		Source:   "etcd #12528, #15247: a deposed leader still revokes leases",
		Scenario: "paxos-reads", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "retries"},
		Rule:  mutant.After(endSession),
	},
	{
		Name: "paxos-leader-never-gives-way", Property: "liveness",
		Bug:      "a leader stays as long as its heartbeats are answered, although its large messages are lost",
		Source:   "an earlier version of this package",
		Scenario: "paxos-gray-failures", Seeds: 20,
		Check: protocols.MutantCheck{SkipReason: "exploration has neither hung disks nor links that lose large messages"},
		Rule: mutant.AlterState(func(n *Node) {
			n.Candidacy = grayfailure.Candidacy{}
			n.Writes.Starvation = grayfailure.Starvation{}
			n.Proposer.Progress = grayfailure.Watchdog{}
		}),
	},
	{
		Name: "paxos-read-index-not-repeated", Property: "liveness",
		Bug:      "a follower does not repeat a lost request for a read index, so all its later reads starve",
		Source:   "TiKV, pull request 6348",
		Scenario: "paxos-lost-read-request", Seeds: 5,
		Check: protocols.MutantCheck{SkipReason: "the bug is a failure to act in time, and models have no time"},
		Rule:  mutant.Around(askOnceForReadIndex),
	},
}

// forgetPromises is a planted bug that writes only the node's own ballots to disk, and not its
// promises to other nodes.
func forgetPromises(n *Node, s mutant.Step) {
	own := &s.Numbers[0] // the last ballot of its own that the node has on its disk
	if e, boots := s.Event.(protocols.Recovered); boots {
		meta, _ := e.Disk.Meta.(Meta)
		*own = uint64(meta.Promised)
	}
	mutant.RewriteMeta(s.Run(), func(meta *Meta) {
		if meta.Promised.Leader() == n.Self {
			*own = uint64(meta.Promised)
		}
		meta.Promised = Ballot(*own)
	})
}

// acceptWithoutPromising is a planted bug in which an Accept does not raise the acceptor's promised
// ballot.
func acceptWithoutPromising(n *Node, s mutant.Step) {
	promised := n.Promised
	m, accepts := mutant.ReceivedMessage[Accept](s.Event)
	if e := n.Log.entryAt(m.First); accepts && len(m.Values) > 0 && m.First > n.Chosen && m.Ballot >= promised && e != nil && e.Ballot > m.Ballot {
		e.Ballot = 0 // As in a textbook, only the promise protects a vote.
	}
	effects := s.Run()
	if accepts {
		n.Promised = min(n.Promised, promised)
	}
	mutant.RewriteMeta(effects, func(meta *Meta) { meta.Promised = min(meta.Promised, n.Promised) })
}

// fillHoles is a planted bug in which a learner treats the chosen slots that it lacks as no-ops.
func fillHoles(n *Node, event protocols.Event) protocols.Event {
	partial, _ := mutant.ReceivedMessage[Commit](event)
	if beat, ok := mutant.ReceivedMessage[Heartbeat](event); ok {
		partial = Commit{Ballot: beat.Ballot, Chosen: beat.Chosen}
	}
	l := &n.Log
	for slot := max(n.Chosen+1, l.First); slot <= partial.Chosen && slot < l.nextSlot(); slot++ {
		if entry := &l.Entries[slot-l.First]; entry.Ballot != partial.Ballot {
			*entry = Entry{Ballot: partial.Ballot, Value: Noop{}, Index: n.Storage.Next}
		}
	}
	return event
}

// learnOwnVotes is a planted bug in which a learner treats its votes in the chosen slots as votes in the leader's
// ballot.
func learnOwnVotes(n *Node, event protocols.Event) protocols.Event {
	known, _ := mutant.ReceivedMessage[Commit](event)
	if m, ok := mutant.ReceivedMessage[Accept](event); ok {
		known = Commit{Ballot: m.Ballot, Chosen: m.Chosen}
	}
	for slot := n.Chosen + 1; slot <= known.Chosen && known.Ballot >= n.Promised; slot++ {
		if entry := n.Log.entryAt(slot); entry != nil {
			entry.Ballot = known.Ballot
		}
	}
	return event
}

// raiseVoteBallots is a planted bug in which an acceptor that starts gives its votes the ballot of its promise.
func raiseVoteBallots(_ *Node, event protocols.Event) protocols.Event {
	e, starts := event.(protocols.Recovered)
	meta, hasMeta := e.Disk.Meta.(Meta)
	if !starts || !hasMeta {
		return event
	}
	e.Disk.Log = slices.Clone(e.Disk.Log)
	for i, record := range e.Disk.Log {
		if vote, ok := record.(Vote); ok {
			vote.Ballot = meta.Promised
			e.Disk.Log[i] = vote
		}
	}
	return e
}

// invertVoteBallots is a planted bug that inverts the ballots of a promise's votes, so that the
// candidate adopts the vote with the lowest ballot.
func invertVoteBallots(p *Promise) {
	p.Accepted = slices.Clone(p.Accepted)
	for i := range p.Accepted {
		p.Accepted[i].Ballot = ^p.Accepted[i].Ballot
	}
}

// shrinkQuorums is a planted bug that makes half of the nodes, rounded down, a quorum in both
// phases.
func shrinkQuorums(n *Node) {
	n.Options.Q1 = max(1, len(n.Nodes)/2)
	n.Options.Q2 = n.Options.Q1
}

// shareBallots is a planted bug that makes ballots non-unique. It omits the node ID from the
// ballots that are sent and reported, and treats an answer to any ballot with the same counter as
// an answer to the node's own.
func shareBallots(n *Node, s mutant.Step) {
	own := func(b *Ballot) {
		if *b == withoutProposer(n.Proposer.Ballot) {
			*b = n.Proposer.Ballot
		}
	}
	s.Event = mutant.ForgeReceived(s.Event, func(x *Promise) { own(&x.Ballot) })
	s.Event = mutant.ForgeReceived(s.Event, func(x *Accepted) { own(&x.Ballot) })
	s.Event = mutant.ForgeReceived(s.Event, func(x *HeartbeatReply) { own(&x.Ballot) })
	s.Event = mutant.ForgeReceived(s.Event, func(x *Reject) { own(&x.Ballot) })
	effects := s.Run()
	mutant.ForgeSent(effects, func(x *Prepare) { x.Ballot = withoutProposer(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Accept) { x.Ballot = withoutProposer(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Commit) { x.Ballot = withoutProposer(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Heartbeat) { x.Ballot = withoutProposer(x.Ballot) })
	for i := range effects {
		if note, ok := effects[i].(protocols.Note); ok && note.Kind != protocols.MembershipChanged {
			note.Term = uint64(withoutProposer(Ballot(note.Term)))
			effects[i] = note
		}
	}
}

// withoutProposer returns the ballot b with the node ID cleared, so that only its counter remains.
func withoutProposer(b Ballot) Ballot { return b &^ 0xffff }

// assumePromises is a planted bug in which a leader assumes that the members of a future
// configuration have promised its ballot, and does not ask them.
func assumePromises(n *Node, _ protocols.Event, effects *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Recovering || len(n.Configurations) < 2 {
		return
	}
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if _, asks := send.Message.(Prepare); asks {
			(*effects)[i] = protocols.CancelTimer{} // cancels no timer, so it has no effect
		}
	}
	latest := n.latestConfiguration()
	proposer.Responders |= latest.Voters
	for _, member := range latest.Members {
		proposer.Disks[slices.Index(n.Nodes, member.Node)] = member.Disk
	}
}

// forgetGrants is a planted bug in which a restarted node promises ballots without waiting for the
// lease that it granted before the restart to expire.
func forgetGrants(n *Node, event protocols.Event, _ *protocols.Effects) {
	if _, recovered := event.(protocols.Recovered); recovered {
		n.Lease = LeaseGrant{}
	}
}

// forgetEarlierGrants is a planted bug in which a node is bound only by the last lease that it has granted.
func forgetEarlierGrants(n *Node, _ protocols.Event, _ *protocols.Effects) { n.Lease.EarlierUntil = 0 }

// overrideGrant is a planted bug in which a candidate ignores the lease that it has granted to the
// current leader, by treating it as granted to itself.
func overrideGrant(n *Node, event protocols.Event) protocols.Event {
	e, _ := event.(protocols.TimerFired)
	if e.Timer.Name == timerElection || n.Proposer.Stage == PreVoting {
		n.Lease.To = n.Self
	}
	return event
}

// reuseIndex is a planted bug that can cause stale reads. It makes a node apply the leader's answer
// to a ReadIndex request to all waiting reads, even those that arrived after the request was sent.
func reuseIndex(n *Node, event protocols.Event) protocols.Event {
	return mutant.ForgeReceived(event, func(reply *ReadIndexReply) { reply.Number = n.Reads.Count })
}

// endSession is a planted bug in which the leader drops the oldest client session on every tick,
// locally instead of through the log, so that the replicas diverge.
func endSession(n *Node, event protocols.Event, _ *protocols.Effects) {
	if e, _ := event.(protocols.TimerFired); e.Timer.Name == timerTick && n.isLeader() && len(n.Sessions.Open) > 0 {
		n.Sessions.Open = n.Sessions.Open[1:]
	}
}

// askOnceForReadIndex is a planted bug in which a follower waits for ever for the answer to a ReadIndex.
func askOnceForReadIndex(n *Node, s mutant.Step) {
	requested := n.Reads.Asked
	s.Run()
	if _, isTimer := s.Event.(protocols.TimerFired); !isTimer || requested == 0 || n.isLeader() {
		return
	}
	n.Reads.Asked = requested
	*s.Out = slices.DeleteFunc(*s.Out, func(effect protocols.Effect) bool {
		send, _ := effect.(protocols.Send)
		_, isRequest := send.Message.(ReadIndex)
		return isRequest
	})
}
