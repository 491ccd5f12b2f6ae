//go:build !nomutants

package zab

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// leaderMutants are deliberately planted bugs in the behaviour of a Zab leader.
var leaderMutants = []protocols.Mutant{
	{
		Name: "zab-diff-for-orphan", Property: "prefix",
		Bug:      "a leader sends DIFF to a follower whose log ends with a transaction that the leader does not have",
		Source:   "ZOOKEEPER-1154, ZOOKEEPER-2832",
		Scenario: "zab-sync-modes", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.After(sendDiffInsteadOfTrunc),
	},
	{
		Name: "zab-ring-with-hole", Property: "prefix",
		Bug:      "a leader leaves out one of the committed transactions that a follower lacks",
		Source:   "ZOOKEEPER-4925",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.After(omitLastProposal),
	},
	{
		Name: "zab-commit-too-far", Property: "prefix",
		Bug:      "a leader announces everything it has proposed as committed, with COMMIT and UPTODATE",
		Source:   "Junqueira, Reed and Serafini (DSN 2011), section V: COMMIT-LD; two readings of the paper",
		Scenario: "zab-leader-crash", Seeds: 2000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.After(commitTooFar),
	},
	{
		Name: "zab-early-proposal", Property: "zab-total-order",
		Bug:      "a leader sends proposals to learners that have not acknowledged its epoch, and they log them",
		Source:   "Junqueira, Reed and Serafini (DSN 2011), section V: who is in Q; two readings of the paper",
		Scenario: "zab-leader-crash", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:  mutant.Around(proposeEarly),
	},
	{
		Name: "zab-counter-runs-over", Property: "no-failure", // The leader's next append fails an assertion.
		Bug:      "a leader whose counter is used up continues into the next epoch's numbers",
		Source:   "ZOOKEEPER-1277",
		Scenario: "zab-rollover", Seeds: 1000,
		TortureScenario: "zab-rollover",
		Check:           protocols.MutantCheck{DefaultModel: "rollover"},
		Rule:            mutant.Around(overflowCounter),
	},
	{
		Name: "zab-snap-behind-newleader", Property: "linearizable",
		Bug:      "a leader records the position of a snapshot before it takes it, and omits what comes in between",
		Source:   "ZOOKEEPER-3104",
		Scenario: "zab-observer", Seeds: 1000,
		Check: protocols.MutantCheck{DefaultModel: "snapshots"},
		Rule:  mutant.After(snapBehindNewLeader),
	},
	{
		Name: "zab-read-by-old-round", Property: "linearizable",
		Bug:      "a leader answers a read once a quorum has answered pings that were sent before the read arrived",
		Source:   "Ongaro, Consensus (2014), section 6.4: a new round of heartbeats for a read index",
		Scenario: "zab-restarts", Seeds: 1000,
		TortureScenario: "zab-late-answers",
		Check:           protocols.MutantCheck{DefaultModel: "reads"},
		Rule:            mutant.After(confirmReadByOldRound),
	},
}

// sendDiffInsteadOfTrunc is a planted bug that makes a leader tell a follower to keep its whole
// log, although the log ends with transactions that the leader lacks.
func sendDiffInsteadOfTrunc(n *Node, _ protocols.Event, effects *protocols.Effects) {
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if trunc, ok := send.Message.(Trunc); ok {
			at := slices.Index(n.Nodes, send.To)
			send.Message = Diff{
				Attempt: trunc.Attempt, Epoch: trunc.Epoch, Zxid: n.Leading.Learners[at].LastZxid,
			}
			(*effects)[i] = send
		}
	}
}

// omitLastProposal is a planted bug that makes a leader leave out the last proposal before
// NEWLEADER when it synchronizes a follower.
func omitLastProposal(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	for i := 2; i < len(*effects); i++ {
		send, _ := (*effects)[i].(protocols.Send)
		newLeader, ok := send.Message.(NewLeader)
		if !ok {
			continue
		}
		lost, _ := (*effects)[i-1].(protocols.Send)
		kept, _ := (*effects)[i-2].(protocols.Send)
		_, hasLast := lost.Message.(Propose)
		propose, hasTwo := kept.Message.(Propose)
		if !hasLast || !hasTwo {
			continue
		}
		newLeader.Zxid = propose.Transaction.(Transaction).Zxid
		send.Message = newLeader
		(*effects)[i] = send
		*effects = slices.Delete(*effects, i-1, i)
		i--
	}
}

// commitTooFar is a planted bug that makes a leader announce its last proposed zxid in COMMIT and
// UPTODATE, instead of its last committed zxid.
func commitTooFar(n *Node, _ protocols.Event, effects *protocols.Effects) {
	if len(n.History.Entries) > 0 {
		mutant.ForgeSent(*effects, func(message *UpToDate) { message.Committed = n.History.Last() })
		mutant.ForgeSent(*effects, func(message *Commit) { message.Zxid = n.History.Last() })
	}
}

// snapBehindNewLeader is a planted bug in how a leader synchronizes a follower by snapshot. The
// leader claims that the snapshot reaches the end of its log (the zxid in NEWLEADER), although it
// holds an older state. The follower never gets the transactions in between.
func snapBehindNewLeader(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	for i := 0; i < len(*effects); i++ {
		send, _ := (*effects)[i].(protocols.Send)
		snap, ok := send.Message.(Snap)
		if !ok {
			continue
		}
		kept := (*effects)[:i+1]
		for _, effect := range (*effects)[i+1:] {
			next, _ := effect.(protocols.Send)
			if newLeader, ok := next.Message.(NewLeader); ok && next.To == send.To && snap.Zxid < newLeader.Zxid {
				snap.Zxid = newLeader.Zxid
			}
			if _, ok := next.Message.(Propose); !ok || next.To != send.To {
				kept = append(kept, effect)
			}
		}
		send.Message = snap
		*effects = kept
		(*effects)[i] = send
	}
}

// confirmReadByOldRound is a planted bug that can cause stale reads. Before it answers a read, a
// leader must confirm its leadership by a round of pings that begins after the read arrived. With
// the bug it relies on the round that is already in flight.
func confirmReadByOldRound(n *Node, _ protocols.Event, _ *protocols.Effects) {
	for i := range n.Leading.Reads {
		read := &n.Leading.Reads[i]
		read.Round = min(read.Round, n.Leading.Round)
	}
}

// overflowCounter is a planted bug that makes a leader keep proposing when the counter in the low
// bits of its zxids has reached its maximum. The counter overflows into the epoch bits, so the next
// zxid belongs to the next epoch.
func overflowCounter(n *Node, s mutant.Step) {
	counterMax := n.Options.CounterMax
	n.Options.CounterMax = math.MaxUint32
	effects := s.Run()
	n.Options.CounterMax = counterMax
	if n.Role != LeadingFollowers || n.Leading.Counter <= counterMax {
		return
	}
	// move gives a transaction whose counter is too high the zxid that further counting
	// would reach.
	move := func(record protocols.Record) protocols.Record {
		if t, ok := record.(Transaction); ok && t.Zxid.Counter() > counterMax {
			t.Zxid += 1<<32 - Zxid(counterMax)
			return t
		}
		return record
	}
	moveWrites := func(writes []protocols.Write) []protocols.Write {
		for i := range writes {
			if added, ok := writes[i].(protocols.Append); ok {
				writes[i] = protocols.Append{Record: move(added.Record)}
			}
		}
		return writes
	}
	for i := range n.History.Entries {
		if entry := &n.History.Entries[i]; entry.Zxid.Counter() > counterMax {
			entry.Transaction = move(entry.Transaction)
			entry.Zxid = entry.Transaction.(Transaction).Zxid
		}
	}
	moveWrites(n.Storage.Waiting)
	mutant.RewriteWrites(effects, moveWrites)
	mutant.ForgeSent(effects, func(propose *Propose) { propose.Transaction = move(propose.Transaction) })
	for i := range effects {
		note, _ := effects[i].(protocols.Note)
		if moved, ok := move(note.Value).(Transaction); ok {
			note.Value = moved
			note.Slot = uint64(moved.Zxid)
			note.Term = uint64(moved.Zxid.Epoch())
			effects[i] = note
		}
	}
}

// proposeEarly is a planted bug that leaves a hole in a follower's log. It makes a leader send new
// proposals to a follower that is still joining, and makes that follower log them although it lacks
// earlier ones. The follower then reports the last of them as the end of its log, so the leader
// never sends the missing transactions.
func proposeEarly(n *Node, s mutant.Step) {
	received, _ := s.Event.(protocols.Received)
	if propose, ok := received.Message.(Propose); ok && logEarly(n, received.From, propose) {
		return
	}
	for _, effect := range s.Run() {
		note, _ := effect.(protocols.Note)
		for at, learner := range n.Leading.Learners {
			if note.Kind == protocols.Broadcast && n.Phase == Broadcast && (learner.Stage == FollowerInfoReceived || learner.Stage == LeaderInfoSent) {
				s.Out.Send(n.Nodes[at], Propose{Epoch: n.Leading.Epoch, Transaction: note.Value})
			}
		}
	}
}

// logEarly is the follower's part of proposeEarly, a deliberate bug for mutation testing. It makes
// a follower log its leader's proposal before the follower has acknowledged the leader's epoch, and
// so before the follower has caught up. The result is true if the proposal was logged or dropped
// here, and false if the unmodified node should handle it.
func logEarly(n *Node, from protocols.NodeID, propose Propose) bool {
	f := &n.Following
	if f.Leader != from || f.Epoch != propose.Epoch || f.Stage < PersistingAcceptedEpoch || f.Stage > AwaitingSyncMode {
		return false
	}
	transaction, ok := propose.Transaction.(Transaction)
	h := &n.History
	if last := len(h.Entries); f.Stage != PersistingAcceptedEpoch || !ok || last > 0 && h.Entries[last-1].Zxid >= transaction.Zxid {
		return true
	}
	h.Entries = append(h.Entries, Entry{Zxid: transaction.Zxid, Transaction: propose.Transaction})
	n.Storage.LogWrite = n.Storage.Queue(protocols.Append{Record: propose.Transaction})
	f.AwaitedWrite = n.Storage.LogWrite
	return true
}
