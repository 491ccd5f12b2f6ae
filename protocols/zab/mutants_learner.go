package zab

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// learnerMutants are errors that a learner of Zab makes.
var learnerMutants = []protocols.Mutant{
	{
		Name: "zab-newleader-before-durable", Property: "force-order",
		Error:    "a follower acknowledges NEWLEADER before the history is on its disk",
		Source:   "ZOOKEEPER-3911, ZOOKEEPER-4646",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "force-order", Steps: 12, Scenario: `
clients: [{retry: all}]
workload: {script: [{at: 6s, write: x, value: a}]}
timeline: [{at: 5s, crash: n1}]
check: {from: 7s, disks: any}
`},
		Rule: mutant.After(ackNewLeaderEarly),
	},
	{
		Name: "zab-ackepoch-before-durable", Property: "force-order",
		Error:    "a follower promises an epoch, and so votes for its leader, before that is on its disk",
		Source:   "Medeiros (2012), section 3: acceptedEpoch is written before ACKEPOCH",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "force-order", Steps: 8, Set: protocols.Settings("start=boot hints=any operations=1 crashes=0 breaks=0 fires=finalize timers=2")},
		Rule:  mutant.After(ackEpochEarly),
	},
	{
		Name: "zab-proposal-before-newleader", Property: "termination",
		Error:    "a follower acknowledges the proposals of its history before NEWLEADER",
		Source:   "ZOOKEEPER-4685",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		// Only progress suffers: the leader refuses the early acknowledgement, and the
		// follower starts over, each time under a new number. The step itself is wrong.
		World: protocols.World{Breaks: "refines-zab-spec", Steps: 11, Scenario: `
clients: [{retry: all}]
workload: {script: [{at: 6s, write: x, value: a}, {at: 9s, write: x, value: b}]}
timeline: [{at: 5s, crash: n1}]
check: {from: 7s, refine: "on"}
`},
		Rule: mutant.After(ackProposalEarly),
	},
	{
		Name: "zab-uptodate-before-applied", Property: "linearizable",
		Error:    "a follower serves as soon as UPTODATE arrives, before it has applied what is committed",
		Source:   "ZOOKEEPER-3023",
		Scenario: "zab-sync-modes", Seeds: 1000, Seed: 3,
		World: protocols.World{Breaks: "linearizable", Steps: 18, Scenario: `
workload: {script: [{at: 6s, client: c1, write: x, value: a}, {at: 9s, client: c2, read: x}]}
timeline: [{at: 5s, crash: n2}]
check: {from: 7s}
`},
		Rule: serveUnapplied,
	},
	{
		Name: "zab-commit-unmatched", Property: "linearizable",
		Error:    "a follower treats what is committed between NEWLEADER and UPTODATE as applied without applying it",
		Source:   "ZOOKEEPER-4394",
		Scenario: "zab-sync-modes", Seeds: 2000, Seed: 4,
		World: protocols.World{Breaks: "linearizable", Steps: 22, Scenario: `
workload: {script: [{at: 6s, client: c1, write: x, value: a}, {at: 9s, client: c2, read: x}]}
timeline: [{at: 5s, crash: n2}, {at: 6s, deliver: n1 -> n3}]
check: {from: 6s}
`},
		Rule: overlookCommits,
	},
	{
		Name: "zab-memory-kept", Property: "prefix",
		Error:    "a node keeps its state across an election, and does not apply the end of its log",
		Source:   "ZOOKEEPER-2845",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "prefix", Steps: 16, Scenario: `
clients: [{at: n3, retry: [n2, n1]}, {at: n1, retry: [n3, n2]}]
workload: {script: [{at: 5s, client: c1, write: x, value: a}, {at: 5s, client: c2, write: x, value: b}]}
timeline: [{at: 5s, deliver: [n1 -> n3, n3 -> n2]}]
check: {from: 5s, breaks: 1}
`},
		Rule: keepMemory,
	},
	{
		Name: "zab-snapshot-without-members", Property: "linearizable",
		Error:    "a node that receives a snapshot keeps the members it knew before",
		Source:   "Shraer, Reed, Malkhi and Junqueira, Dynamic Reconfiguration of Primary/Backup Clusters (2012), section 3.3",
		Scenario: "zab-replaced-members", Seeds: 100, Seed: 1,
		World: protocols.World{None: "a change of members, a snapshot and an election are too many steps together"},
		Rule:  mutant.Hears(func(s *Snap) { s.Configuration = Configuration{} }),
	},
}

// lastZxid is that of the last transaction which a node has logged or saved.
func lastZxid(n *Node) Zxid {
	if entries := n.History.Entries; len(entries) > 0 {
		return entries[len(entries)-1].Zxid
	}
	return n.History.Base
}

// ackNewLeaderEarly has a follower acknowledge NEWLEADER as soon as it has got the
// history, while the disk is still busy with it.
func ackNewLeaderEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	f := &n.Following
	if f.Stage != Recording {
		return
	}
	f.Stage, f.Acked = Adopted, lastZxid(n)
	n.CurrentEpoch = f.Epoch
	n.Stable.Waiting = append(n.Stable.Waiting, currentEpoch(n, f.Epoch))
	n.Stable.Queued++
	n.Stable.MetaWrite = n.Stable.Queued
	effects.Send(f.Leader, AckNewLeader{Attempt: f.Attempt, Epoch: f.Epoch, Zxid: f.Acked})
}

// ackEpochEarly has a follower promise an epoch before the promise is on its disk.
func ackEpochEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	f := &n.Following
	if f.Stage != Accepting {
		return
	}
	f.Stage = Promised
	effects.Send(f.Leader, AckEpoch{
		Attempt: f.Attempt, Epoch: f.Epoch, Counted: f.Counted,
		CurrentEpoch: n.CurrentEpoch, LastZxid: lastZxid(n),
	})
}

// ackProposalEarly has a follower acknowledge proposals that came with its history before
// it acknowledges NEWLEADER.
func ackProposalEarly(n *Node, _ protocols.Event, effects *protocols.Effects) {
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if ack, ok := send.Message.(AckNewLeader); ok && ack.Zxid > n.Saved.Zxid {
			early := protocols.Send{To: send.To, Message: Ack{Epoch: ack.Epoch, Zxid: ack.Zxid}}
			*effects = slices.Insert(*effects, i, protocols.Effect(early))
			return
		}
	}
}

// serveUnapplied has a follower serve as soon as UPTODATE comes, and apply what is
// committed only with the next COMMIT.
func serveUnapplied(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	committed := Zxid(0)
	received, _ := event.(protocols.Received)
	if mutant.Forge(&received.Message, func(told *UpToDate) { committed, told.Committed = told.Committed, 0 }) {
		event = received
	}
	m.Inner.Step(now, event, out)
	if n, ok := m.Inner.(*Node); ok && committed != 0 && n.Phase == Broadcast && n.Following.Leader == received.From {
		n.Following.Committed = max(n.Following.Committed, committed)
	}
}

// overlookCommits makes a follower treat the transactions of its history as past once
// NEWLEADER has arrived: a COMMIT before UPTODATE finds no matching transaction, and is
// only counted. They are applied when the next COMMIT covers them.
func overlookCommits(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	n, ok := m.Inner.(*Node)
	received, _ := event.(protocols.Received)
	if !ok || n.Following.Stage < Recording || received.From != n.Following.Leader {
		m.Inner.Step(now, event, out)
		return
	}
	// In this attempt to follow a leader, lost is the first zxid of a COMMIT that was overlooked, or 0.
	attempt, lost := &m.Numbers[0], &m.Numbers[1]
	if *attempt != n.Following.Attempt {
		*attempt, *lost = n.Following.Attempt, 0
	}
	switch message := received.Message.(type) {
	case Commit:
		if n.Phase != Broadcast && *lost == 0 && message.Epoch == n.Following.Epoch {
			*lost = uint64(message.Zxid)
		}
	case UpToDate:
		if *lost != 0 && message.Attempt == *attempt && message.Committed >= Zxid(*lost) {
			counted := message.Committed
			message.Committed = Zxid(*lost) - 1
			received.Message = message
			m.Inner.Step(now, received, out)
			if n.Phase == Broadcast && n.Following.Attempt == *attempt {
				n.Following.Committed = counted
			}
			return
		}
	}
	m.Inner.Step(now, event, out)
}

// keepMemory makes a node keep its state when it looks for a leader, and treat the
// unapplied tail of its log as part of that state.
func keepMemory(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	n, ok := m.Inner.(*Node)
	if !ok {
		m.Inner.Step(now, event, out)
		return
	}
	received, _ := event.(protocols.Received)
	if trunc, ok := received.Message.(Trunc); ok {
		for h := &n.History; h.Applied >= h.First && h.Entries[h.Applied-h.First].Zxid > trunc.Zxid; {
			h.Applied-- // of this it does take notice
		}
	}
	led := n.Role != 0 && n.Role != Looking
	m.Inner.Step(now, event, out)
	if led && n.Role == Looking {
		n.History.Applied = n.History.First + uint64(len(n.History.Entries)) - 1
	}
}
