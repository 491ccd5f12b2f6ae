//go:build !nomutants

package zab

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantList supplies the list of known Zab bugs to package mutant, which plants them in nodes to
// test that the checkers detect them.
type mutantList struct{}

// Mutants returns the known bugs that can be planted in Zab to test that the checkers find them.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants lists all known bugs that can be planted in Zab.
var mutants = slices.Concat(diskMutants, learnerMutants, leaderMutants, grayFailureMutants)

// diskMutants are deliberately planted bugs in how a Zab node uses its disk.
var diskMutants = []protocols.Mutant{
	{
		Name: "zab-ack-before-durable", Property: "durability",
		Bug:      "a follower acknowledges transactions before they are on its disk",
		Source:   "Apache ZooKeeper with forceSync=no, or a write cache that lies about fsync",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.SkipFsync(isFollowerAppend),
	},
	{
		Name: "zab-epoch-before-history", Property: "durability",
		Bug:      "a follower writes the leader's epoch as its current one before the leader's history",
		Source:   "ZOOKEEPER-4643, ZOOKEEPER-4785",
		Scenario: "zab-leader-crash", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.After(writeEpochBeforeHistory),
	},
	{
		Name: "zab-trunc-in-memory", Property: "prefix",
		Bug:      "a TRUNC is applied in memory but not on disk",
		Source:   "ZOOKEEPER-5094",
		Scenario: "zab-sync-modes", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.After(truncateOnlyInMemory),
	},
	{
		Name: "zab-old-log-writer", Property: "prefix",
		Bug:      "the log writer keeps running in the next role, and writes after TRUNC",
		Source:   "ZOOKEEPER-4712",
		Scenario: "zab-sync-modes", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.Around(writeAfterTruncating),
	},
	{
		Name: "zab-snap-in-memory", Property: "force-order",
		Bug:      "a follower adopts a snapshot that it was sent, but does not write it to disk",
		Source:   "ZOOKEEPER-3642",
		Scenario: "zab-observer", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "snapshots"},
		Rule:  mutant.After(keepSnapInMemory),
	},
	{
		Name: "zab-fsync-error-ignored", Property: "force-order",
		Bug:      "a node goes on after a failed fsync, with transactions in memory that its log has lost",
		Source:   "ZOOKEEPER-4882",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "long-logs"},
		Rule:  mutant.IgnoreFsyncErrors[*Node](nil, mutant.IsAppend),
	},
	{
		Name: "zab-accepted-epoch-forgotten", Property: "force-order",
		Bug:      "the accepted epoch, which is the vote for a leader, is never written to disk",
		Source:   "Junqueira, Reed and Serafini (DSN 2011), section V: f.p and f.a are kept on stable storage",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.After(forgetAcceptedEpoch),
	},
	{
		Name: "zab-empty-disk-votes", Property: "durability",
		Bug:      "a node whose disk was replaced by an empty one votes as if its cluster had just begun",
		Source:   "ZOOKEEPER-261",
		Scenario: "zab-lost-disk", Seeds: 1000,
		TortureScenario: "zab-lost-disk",
		Check:           protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:            mutant.IgnoreDiskLoss,
	},
	{
		Name: "zab-older-copy-votes", Property: "linearizable",
		Bug:      "a node does not notice that its disk is an older copy, and votes with it",
		Source:   "snapshots of virtual machines; Matetic et al.: ROTE, rollback protection (USENIX Security 2017)",
		Scenario: "zab-observer", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.Before(ignoreRollback),
	},
}

// ignoreRollback is a planted bug. It makes a restarting node treat any non-empty disk as its
// original one, even a disk restored from an older copy.
func ignoreRollback(_ *Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots && !recovered.Disk.IsEmpty() {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
}

// isFollowerAppend reports whether m is a follower and writes consists only of appends to the log.
// It selects the writes for which the planted bug zab-ack-before-durable does not wait for fsync.
func isFollowerAppend(m *protocols.MutantNode, writes []protocols.Write) bool {
	other := func(w protocols.Write) bool { return !mutant.IsAppend(w) }
	return m.Following && len(writes) > 0 && !slices.ContainsFunc(writes, other)
}

// truncateOnlyInMemory is a planted bug that makes a follower apply TRUNC to the log in memory but
// not to the log on disk.
func truncateOnlyInMemory(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	mutant.RewriteWrites(*effects, mutant.OmitWrites[protocols.Truncate])
}

// writeAfterTruncating is a planted bug that makes a follower write its last transaction to disk
// again after TRUNC has removed it, like a log writer that keeps running from the previous role.
func writeAfterTruncating(n *Node, s mutant.Step) {
	trunc, truncates := mutant.ReceivedMessage[Trunc](s.Event)
	if !truncates || n.History.Last() <= trunc.Zxid || len(n.History.Entries) == 0 {
		s.Run()
		return
	}
	late := protocols.Append{Record: n.History.Entries[len(n.History.Entries)-1].Transaction}
	done := false
	mutant.RewriteWrites(s.Run(), func(writes []protocols.Write) []protocols.Write {
		done = true
		return append(writes, late)
	})
	if !done {
		n.Storage.Waiting = append(n.Storage.Waiting, late)
	}
}

// keepSnapInMemory is a planted bug that makes a follower install a leader's snapshot without
// writing it to disk.
func keepSnapInMemory(n *Node, _ protocols.Event, effects *protocols.Effects) {
	if n.Following.Stage != 0 && n.Following.Stage <= PersistingCurrentEpoch {
		mutant.RewriteWrites(*effects, mutant.OmitWrites[protocols.SaveSnapshot])
	}
}

// writeEpochBeforeHistory is a planted bug that makes a follower write the leader's epoch as its
// currentEpoch before the leader's history, instead of after it.
func writeEpochBeforeHistory(n *Node, _ protocols.Event, effects *protocols.Effects) {
	if n.Following.Stage < ReceivingHistory || n.Following.Stage > PersistingHistory {
		return
	}
	mutant.RewriteWrites(*effects, func(writes []protocols.Write) []protocols.Write {
		return slices.Insert(writes, 0, currentEpochWrite(n, n.Following.Epoch))
	})
}

// currentEpochWrite returns a disk write of n's metadata that stores epoch as currentEpoch.
func currentEpochWrite(n *Node, epoch Epoch) protocols.Write {
	return protocols.SetMeta{Meta: Meta{
		AcceptedEpoch: n.AcceptedEpoch, CurrentEpoch: epoch, Incarnation: n.Incarnation,
		ConfigVersion: n.ActiveConfig.Configuration.Version,
	}}
}

// forgetAcceptedEpoch is a planted bug that makes a node write its currentEpoch to disk in place of
// its acceptedEpoch.
func forgetAcceptedEpoch(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	mutant.RewriteMeta(*effects, func(meta *Meta) { meta.AcceptedEpoch = meta.CurrentEpoch })
}

// learnerMutants are deliberately planted bugs in the behaviour of a Zab follower or observer.
var learnerMutants = []protocols.Mutant{
	{
		Name: "zab-newleader-before-durable", Property: "force-order",
		Bug:      "a follower acknowledges NEWLEADER before the history is on its disk",
		Source:   "ZOOKEEPER-3911, ZOOKEEPER-4646",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  mutant.After(ackNewLeaderEarly),
	},
	{
		Name: "zab-ackepoch-before-durable", Property: "force-order",
		Bug:      "a follower promises an epoch, and so votes for its leader, before that is on its disk",
		Source:   "Medeiros (2012), section 3: acceptedEpoch is written before ACKEPOCH",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.After(ackEpochEarly),
	},
	{
		Name: "zab-proposal-before-newleader", Property: "liveness",
		Bug:      "a follower acknowledges the proposals of its history before NEWLEADER",
		Source:   "ZOOKEEPER-4685",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.After(ackProposalEarly),
	},
	{
		Name: "zab-uptodate-before-applied", Property: "linearizable",
		Bug:      "a follower serves as soon as UPTODATE arrives, before it has applied what is committed",
		Source:   "ZOOKEEPER-3023",
		Scenario: "zab-sync-modes", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.Around(serveBeforeApplying),
	},
	{
		Name: "zab-commit-unmatched", Property: "linearizable",
		Bug:      "a follower treats what is committed between NEWLEADER and UPTODATE as applied without applying it",
		Source:   "ZOOKEEPER-4394",
		Scenario: "zab-sync-modes", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "reads"},
		Rule:  mutant.Around(skipEarlyCommits),
	},
	{
		Name: "zab-memory-kept", Property: "prefix",
		Bug:      "a node keeps its state across an election, and does not apply the end of its log",
		Source:   "ZOOKEEPER-2845",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.Around(treatLogAsApplied),
	},
	{
		Name: "zab-snapshot-without-members", Property: "linearizable",
		Bug:      "a node that receives a snapshot keeps the members it knew before",
		Source:   "Shraer, Reed, Malkhi and Junqueira, Dynamic Reconfiguration of Primary/Backup Clusters (2012), section 3.3",
		Scenario: "zab-replaced-members", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "membership-and-snapshots"},
		Rule:  mutant.AlterReceived(func(s *Snap) { s.Configuration = Configuration{} }),
	},
}

// ackNewLeaderEarly is a planted bug that makes a follower acknowledge NEWLEADER as soon as it has
// received the history, before the history is on disk.
func ackNewLeaderEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	f := &n.Following
	if f.Stage != PersistingHistory {
		return
	}
	f.Stage, f.Acked = NewLeaderAcked, n.History.Last()
	n.CurrentEpoch = f.Epoch
	n.Storage.MetaWrite = n.Storage.Queue(currentEpochWrite(n, f.Epoch))
	effects.Send(f.Leader, AckNewLeader{Attempt: f.Attempt, Epoch: f.Epoch, Zxid: f.Acked})
}

// ackEpochEarly is a planted bug that makes a follower send ACKEPOCH before acceptedEpoch is on
// disk.
func ackEpochEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	f := &n.Following
	if f.Stage != PersistingAcceptedEpoch {
		return
	}
	f.Stage = AwaitingSyncMode
	effects.Send(f.Leader, AckEpoch{
		Attempt: f.Attempt, Epoch: f.Epoch, CountsForQuorum: f.CountsForQuorum,
		CurrentEpoch: n.CurrentEpoch, LastZxid: n.History.Last(),
	})
}

// ackProposalEarly is a planted bug that makes a joining follower send ACKs for the transactions
// that it receives while catching up, before it has acknowledged NEWLEADER.
func ackProposalEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if ack, ok := send.Message.(AckNewLeader); ok && ack.Zxid > n.SavedSnapshot.Zxid {
			early := protocols.Send{To: send.To, Message: Ack{Epoch: ack.Epoch, Zxid: ack.Zxid}}
			*effects = slices.Insert(*effects, i, protocols.Effect(early))
			return
		}
	}
}

// serveBeforeApplying is a planted bug that makes a follower serve clients as soon as UPTODATE
// arrives, and apply the committed transactions only at the next COMMIT.
func serveBeforeApplying(n *Node, s mutant.Step) {
	committed := Zxid(0)
	received, _ := s.Event.(protocols.Received)
	s.Event = mutant.ForgeReceived(s.Event, func(message *UpToDate) {
		committed = message.Committed
		message.Committed = 0
	})
	s.Run()
	if n.Phase == Broadcast && n.Following.Leader == received.From {
		n.Following.Committed = max(n.Following.Committed, committed)
	}
	answerAsIfApplied(n, s.Out)
}

// skipEarlyCommits is a planted bug in a follower that is still synchronizing with its leader. If a
// transaction's COMMIT arrives between the leader's messages NEWLEADER and UPTODATE, the follower
// counts the transaction as committed but does not apply it. It applies the transaction only when
// the next COMMIT arrives.
func skipEarlyCommits(n *Node, s mutant.Step) {
	// lost is the zxid of the first skipped COMMIT in this attempt to follow a leader, or 0.
	f := &n.Following
	attempt := &s.Numbers[0]
	lost := &s.Numbers[1]
	counted := Zxid(0)
	if received, _ := s.Event.(protocols.Received); f.Stage >= PersistingHistory && received.From == f.Leader {
		if *attempt != f.Attempt {
			*attempt = f.Attempt
			*lost = 0
		}
		if commit, ok := received.Message.(Commit); ok && n.Phase != Broadcast && *lost == 0 && commit.Epoch == f.Epoch {
			*lost = uint64(commit.Zxid)
		}
		s.Event = mutant.ForgeReceived(s.Event, func(message *UpToDate) {
			if *lost != 0 && message.Attempt == *attempt && message.Committed >= Zxid(*lost) {
				counted = message.Committed
				message.Committed = Zxid(*lost) - 1
			}
		})
	}
	s.Run()
	if counted != 0 && n.Phase == Broadcast && f.Attempt == *attempt {
		f.Committed = counted
	}
	answerAsIfApplied(n, s.Out)
}

// answerAsIfApplied makes a follower answer its reads as if it had applied all that it knows to be committed.
func answerAsIfApplied(n *Node, out *protocols.Effects) {
	if n.Phase == Broadcast && !n.IsSealed() {
		n.Reads.Answer(uint64(n.Following.Committed), &n.Sessions, out)
	}
}

// treatLogAsApplied is a planted bug that makes a node that starts an election treat the unapplied
// tail of its log as applied.
func treatLogAsApplied(n *Node, s mutant.Step) {
	h := &n.History
	if trunc, ok := mutant.ReceivedMessage[Trunc](s.Event); ok {
		for h.Applied >= h.First && h.zxidAt(h.Applied) > trunc.Zxid {
			h.Applied-- // The mutant still obeys TRUNC.
		}
	}
	led := n.Role != 0 && n.Role != Looking
	s.Run()
	if led && n.Role == Looking {
		h.Applied = h.nextIndex() - 1
	}
}
