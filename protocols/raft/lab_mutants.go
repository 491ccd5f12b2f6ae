package raft

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/grayfailure"
)

// mutantList supplies the list of known Raft bugs to package mutant, which plants them in nodes to
// test that the checkers detect them.
type mutantList struct{}

// Mutants returns the known bugs that can be planted in Raft to test that the checkers find them.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants lists well-known Raft bugs that can be planted to test the checkers. Each bug is a
// wrapper around a correct node, so the protocol's code contains none of them. The commands `sweep
// --mutants` and `check --mutant` must find each.
var mutants = []protocols.Mutant{
	{
		Name: "raft-commits-old-terms", Property: "leader-completeness",
		Bug:      "a leader commits an entry of an earlier term as soon as a majority has it",
		Source:   "Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), figure 8",
		Scenario: "raft-figure-8", Seeds: 10,
		Check: protocols.MutantCheck{DefaultModel: "small-batches"},
		Rule: mutant.After(func(n *Node, _ protocols.Event, out *protocols.Effects) {
			if index := n.quorumMatchIndex(); n.Role == Leader && index > n.CommitIndex {
				n.commitAsLeader(0, index, out)
			}
		}),
	},
	{
		Name: "raft-changes-members-early", Property: "leader-completeness",
		Bug:      "a leader adds or removes a server before it has committed an entry of its own term",
		Source:   "Ongaro: Bug in single-server membership changes (raft-dev mailing list, 2015)",
		Scenario: "raft-competing-changes", Seeds: 10,
		Check: protocols.MutantCheck{DefaultModel: "single-server-changes"},
		Rule:  mutant.After(changeMembersEarly),
	},
	{
		Name: "raft-vote-not-persisted", Property: "force-order",
		Bug:      "a vote is kept in memory only, so a server that restarts may vote twice in a term",
		Source:   "Ongaro: Consensus (2014), section 3.8",
		Scenario: "raft-leader-crash", Seeds: 10,
		Check: protocols.MutantCheck{DefaultModel: "snapshots"},
		Rule: mutant.After(func(_ *Node, _ protocols.Event, out *protocols.Effects) {
			mutant.RewriteMeta(*out, func(m *Meta) { m.VotedFor = Server{} })
		}),
	},
	{
		Name: "raft-ack-before-durable", Property: "force-order",
		Bug:      "a follower acknowledges entries before they are on its disk",
		Source:   "Ongaro: Consensus (2014), section 3.8",
		Scenario: "raft-leader-crash", Seeds: 10,
		Check: protocols.MutantCheck{DefaultModel: "snapshots"},
		Rule: mutant.SkipFsync(func(m *protocols.MutantNode, writes []protocols.Write) bool {
			n, ok := m.Inner.(*Node)
			return ok && n.Role == Follower && slices.ContainsFunc(writes, mutant.IsAppend)
		}),
	},
	{
		Name: "raft-votes-for-any-log", Property: "leader-completeness",
		Bug:      "a server votes without comparing the candidate's log with its own",
		Source:   "Ongaro: Consensus (2014), section 3.6.1",
		Scenario: "raft-leader-crash", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "reads"},
		Rule:  mutant.AlterReceived(func(m *RequestVote) { m.Last.Term = math.MaxUint64 }),
	},
	{
		Name: "raft-votes-for-longest-log", Property: "leader-completeness",
		Bug:      "a server votes for any candidate whose log is at least as long as its own, whatever its last term",
		Source:   "MIT 6.824, lecture on Raft's election restriction",
		Scenario: "raft-leases", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "small-batches"},
		Rule:  mutant.Before(compareLengths),
	},
	{
		Name: "raft-restart-drops-entry", Property: "leader-completeness",
		Bug:      "a server loses the last entry of its log in every restart, and does not know it",
		Source:   "Ongaro: Consensus (2014), appendix A.1, question 6",
		Scenario: "raft-leader-crash", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  mutant.Around(dropLastEntry),
	},
	{
		Name: "raft-truncates-without-conflict", Property: "leader-completeness",
		Bug:      "a follower removes all entries beyond those of an AppendEntries, even if the message is late",
		Source:   "Gjengset: Students' Guide to Raft, 2016",
		Scenario: "raft-leader-crash", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  mutant.Around(truncateWithoutConflict),
	},
	{
		Name: "raft-leader-reads-alone", Property: "linearizable",
		Bug:      "a leader answers reads from its own state, without confirming that it still leads",
		Source:   "Ongaro: Consensus (2014), section 6.4; Kingsbury: Jepsen, etcd and Consul, 2014",
		Scenario: "raft-leases", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "reads-at-the-old-leader"},
		Rule: mutant.AlterState(func(n *Node) {
			n.Options.LocalReads = n.Role == Leader && n.CommitIndex >= n.Leadership.NoopIndex
		}),
	},
	{
		Name: "raft-lease-without-drift", Property: "lease",
		Bug:      "a leader relies on its lease for a whole election timeout, ignoring clock drift",
		Source:   "Ongaro: Consensus (2014), section 6.4.1",
		Scenario: "raft-leases", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "leases"},
		Rule: mutant.AlterState(func(n *Node) {
			if n.Options.Lease > 0 {
				n.Options.Lease = n.Options.electionTimeout()
			}
		}),
	},
	{
		Name: "raft-empty-disk-votes", Property: "leader-completeness",
		Bug:      "a node that has lost its disk votes as if it were starting for the first time",
		Source:   "Ongaro: Consensus (2014), section 3.8; ZOOKEEPER-261",
		Scenario: "raft-lost-disk", Seeds: 10,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.IgnoreDiskLoss,
	},
	{
		Name: "raft-truncates-damage", Property: "leader-completeness",
		Bug:      "a server cuts its log at a damaged entry, and votes as if it had never had the rest",
		Source:   "Alagappan et al.: Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018), section 2.3",
		Scenario: "raft-lost-disk", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "damaged-logs"},
		Rule:  mutant.AlterState(func(n *Node) { n.Meta.LastBeforeDamage = Position{} }),
	},
	{
		Name: "raft-leader-never-gives-way", Property: "liveness",
		Bug:      "a leader stays as long as its heartbeats are answered, although its large messages are lost",
		Source:   "an earlier version of this package",
		Scenario: "raft-gray-failures", Seeds: 20,
		Check: protocols.MutantCheck{SkipReason: "exploration has neither hung disks nor links that lose large messages"},
		Rule: mutant.AlterState(func(n *Node) {
			n.Candidacy = grayfailure.Candidacy{}
			n.Writes.Starvation = grayfailure.Starvation{}
			n.Leadership.CommitWatchdog = grayfailure.Watchdog{}
		}),
	},
	{
		Name: "raft-keeps-log-for-absent-follower", Property: "bounded-cost",
		Bug:      "a leader keeps all entries that a follower lacks, however long that follower is down",
		Source:   "TiKV, issue 14929; etcd, issue 7162",
		Scenario: "raft-long-outage", Seeds: 5,
		Check: protocols.MutantCheck{SkipReason: "a leak shows only in runs that are much longer than a model's"},
		Rule: mutant.AlterState(func(n *Node) {
			for i := range n.Peers {
				if p := &n.Peers[i]; p.Server != n.Self {
					p.CatchUp = catchup.Begin(p.Match, false)
				}
			}
		}),
	},
}

// changeMembersEarly is a planted bug. It makes a new leader propose the waiting changes of members
// before it has committed an entry of its own term.
func changeMembersEarly(n *Node, _ protocols.Event, out *protocols.Effects) {
	first := n.Leadership.NoopIndex
	if n.Role != Leader || n.CommitIndex >= first {
		return
	}
	n.Leadership.NoopIndex = 0
	n.submitWrites(0, out)
	n.Leadership.NoopIndex = first
	n.replicate(0, out)
}

// compareLengths is a planted bug. It makes a candidate's log count as up to date if it is at least as long.
func compareLengths(n *Node, event protocols.Event) protocols.Event {
	byLength := func(last *Position) {
		last.Term = math.MaxUint64
		if last.Index < n.Log.last().Index {
			*last = Position{}
		}
	}
	event = mutant.ForgeReceived(event, func(m *PreVote) { byLength(&m.Last) })
	return mutant.ForgeReceived(event, func(m *RequestVote) { byLength(&m.Last) })
}

// dropLastEntry is a planted bug. It removes the last entry from the disk of a server that starts.
func dropLastEntry(n *Node, s mutant.Step) {
	e, starts := s.Event.(protocols.Recovered)
	if !starts || len(e.Disk.Log) == 0 || len(e.Disk.Damaged) > 0 {
		s.Run()
		return
	}
	e.Disk.Log = e.Disk.Log[:len(e.Disk.Log)-1]
	s.Event = e
	s.Run()
	n.persist(s.Out, protocols.Truncate{From: e.Disk.NextIndex()})
}

// truncateWithoutConflict is a planted bug. After a follower has accepted an AppendEntries, it removes the later
// entries that it does not know to be committed.
func truncateWithoutConflict(n *Node, s mutant.Step) {
	s.Run()
	m, ok := mutant.ReceivedMessage[AppendEntries](s.Event)
	keep := max(m.Prev.Index+uint64(len(m.Entries)), n.CommitIndex)
	if ok && m.Term == n.Meta.Term && n.Log.matches(m.Prev) && keep < n.Log.last().Index && len(n.Configurations) == 1 {
		n.Log.Entries = slices.Clip(n.Log.Entries[:keep-n.Log.Base.Index])
		n.persist(s.Out, protocols.Truncate{From: n.Storage.recordNumber(keep + 1)})
	}
}
