package zab

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

var mutants = slices.Concat(diskMutants, learnerMutants, leaderMutants)

// diskMutants are errors that a node of Zab makes with its disk.
var diskMutants = []protocols.Mutant{
	{
		Name: "zab-ack-before-durable", Property: "durability",
		Error:    "a follower acknowledges transactions before they are on its disk",
		Source:   "Apache ZooKeeper with forceSync=no, or a write cache that lies about fsync",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 29,
		World: protocols.World{Breaks: "force-order", Steps: 3},
		Rule:  mutant.Hasty(appendsOfFollowers),
	},
	{
		Name: "zab-epoch-before-history", Property: "durability",
		Error:    "a follower writes the leader's epoch as its current one before the leader's history",
		Source:   "ZOOKEEPER-4643, ZOOKEEPER-4785",
		Scenario: "zab-leader-crash", Seeds: 2000, Seed: 541,
		World: protocols.World{Breaks: "durability", Steps: 22, Scenario: `
clients: [{retry: all}]
workload: {script: [{at: 6s, write: x, value: a}]}
timeline: [{at: 5s, crash: n1}, {at: 7s, crash: n3}, {at: 8s, restart: n1}, {at: 9s, fire: [n1, n2], timer: finalize}]
check: {from: 9s, crashes: 2, fires: finalize, timers: 2}
`},
		Rule: mutant.After(epochBeforeHistory),
	},
	{
		Name: "zab-trunc-in-memory", Property: "prefix",
		Error:    "a TRUNC is applied in memory but not on disk",
		Source:   "ZOOKEEPER-5094",
		Scenario: "zab-sync-modes", Seeds: 2000, Seed: 11,
		World: protocols.World{Breaks: "prefix", Steps: 28, Scenario: orphan + "1}"},
		Rule:  mutant.After(truncateMemory),
	},
	{
		Name: "zab-old-log-writer", Property: "prefix",
		Error:    "the log writer keeps running in the next role, and writes after TRUNC",
		Source:   "ZOOKEEPER-4712",
		Scenario: "zab-sync-modes", Seeds: 2000, Seed: 84,
		World: protocols.World{Breaks: "prefix", Steps: 28, Scenario: orphan + "1}"},
		Rule:  writeAfterTruncating,
	},
	{
		Name: "zab-snap-in-memory", Property: "force-order",
		Error:    "a follower adopts a snapshot that it was sent, but does not write it to disk",
		Source:   "ZOOKEEPER-3642",
		Scenario: "zab-observer", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "force-order", Steps: 11, Scenario: `
parameters: {snapCount: 1, commitLogCount: 0}
clients: [{retry: all}]
workload: {script: [{at: 6s, write: x, value: a}, {at: 7s, write: x, value: b}]}
timeline: [{at: 5s, crash: n1}]
check: {from: 8s}
`},
		Rule: mutant.After(keepSnapInMemory),
	},
	{
		Name: "zab-failed-force-believed", Property: "force-order",
		Error:    "a node goes on after a failed fsync, with transactions in memory that its log has lost",
		Source:   "ZOOKEEPER-4882",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "force-order", Steps: 3, Scenario: `
clients: [{retry: all}]
workload:
  script: [{at: 5s, write: x, value: a},
    {at: 6s, write: x, value: b},
    {at: 7s, write: x, value: c},
    {at: 8s, write: x, value: d},
    {at: 9s, write: x, value: e},
    {at: 10s, write: x, value: f},
    {at: 11s, write: x, value: g}]
check: {from: 10500ms}
`},
		Rule: mutant.LoseForces[*Node](nil, mutant.IsAppend),
	},
	{
		Name: "zab-accepted-epoch-forgotten", Property: "force-order",
		Error:    "the accepted epoch, which is the vote for a leader, is never written to disk",
		Source:   "Junqueira, Reed and Serafini (DSN 2011), section V: f.p and f.a are kept on stable storage",
		Scenario: "zab-leader-crash", Seeds: 1000, Seed: 1,
		// This concerns the first election: votes arrive in any order, to get a run with the fewest
		// of them, and twice a node stops waiting for the vote of one that is down.
		World: protocols.World{Breaks: "force-order", Steps: 6, Set: protocols.Settings("start=boot hints=any operations=1 crashes=0 breaks=0 fires=finalize timers=2")},
		Rule:  mutant.After(forgetAcceptedEpoch),
	},
	{
		Name: "zab-empty-disk-votes", Property: "durability",
		Error:    "a node whose disk was replaced by an empty one votes as if its cluster had just begun",
		Source:   "ZOOKEEPER-261",
		Scenario: "zab-lost-disk", Seeds: 1000, Seed: 1,
		Torture: "zab-lost-disk",
		World: protocols.World{Breaks: "durability", Steps: 15, Scenario: `
clients: [{at: n3, retry: all}]
workload: {script: [{at: 6s, write: x, value: a}]}
timeline: [{at: 5s, crash: n1}, {at: 7s, crash: n2}, {at: 8s, crash: n3}]
check: {from: 9s, losses: 1, idle: 2, fires: finalize}
`},
		Rule: mutant.TakesDiskForNew,
	},
	{
		Name: "zab-older-copy-votes", Property: "linearizable",
		Error:    "a node does not notice that its disk is an older copy, and votes with it",
		Source:   "snapshots of virtual machines; Matetic et al.: ROTE, rollback protection (USENIX Security 2017)",
		Scenario: "zab-observer", Seeds: 1000, Seed: 42,
		World: protocols.World{Breaks: "durability", Steps: 15, Scenario: `
clients: [{at: n3, retry: all}]
workload: {script: [{at: 6s, write: x, value: a}]}
timeline: [{at: 5s, crash: n1}, {at: 7s, crash: n2}, {at: 8s, crash: n3}]
check: {from: 9s, losses: 1, idle: 2, fires: finalize}
`},
		Rule: mutant.Before(takeCopyForWhole),
	},
}

// takeCopyForWhole makes a node vote with any non-empty disk.
func takeCopyForWhole(_ *Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots && !recovered.Disk.Blank() {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
}

// appendsOfFollowers makes a follower treat a log append as durable as soon as the write is
// requested. It lies only about the log: it still waits for a write of metadata or of a
// snapshot, and for anything requested while one is under way.
func appendsOfFollowers(m *protocols.Mutated, writes []protocols.Write) bool {
	other := func(w protocols.Write) bool { return !mutant.IsAppend(w) }
	return m.Following && len(writes) > 0 && !slices.ContainsFunc(writes, other)
}

// truncateMemory keeps a follower's TRUNC off its disk.
func truncateMemory(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	mutant.Rewrite(*effects, mutant.Omits[protocols.CutTail])
}

// writeAfterTruncating leaves the log writer running when the next role cuts the log: it
// writes the old role's last transaction after the cut.
func writeAfterTruncating(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	received, _ := event.(protocols.Received)
	trunc, truncates := received.Message.(Trunc)
	n, ok := m.Inner.(*Node)
	if !ok || !truncates || lastZxid(n) <= trunc.Zxid || len(n.History.Entries) == 0 {
		m.Inner.Step(now, event, out)
		return
	}
	late := protocols.Append{Record: n.History.Entries[len(n.History.Entries)-1].Transaction}
	first, done := len(*out), false
	m.Inner.Step(now, event, out)
	mutant.Rewrite((*out)[first:], func(writes []protocols.Write) []protocols.Write {
		done = true
		return append(writes, late)
	})
	if !done {
		n.Stable.Waiting = append(n.Stable.Waiting, late)
	}
}

// keepSnapInMemory makes a follower adopt a snapshot it was sent, and go on before the
// snapshot is on its disk.
func keepSnapInMemory(n *Node, _ protocols.Event, effects *protocols.Effects) {
	if n.Following.Stage != 0 && n.Following.Stage <= Adopting {
		mutant.Rewrite(*effects, mutant.Omits[protocols.SaveSnapshot])
	}
}

// epochBeforeHistory has a follower write the leader's epoch as its current one before
// the leader's history, and not after it.
func epochBeforeHistory(n *Node, _ protocols.Event, effects *protocols.Effects) {
	if n.Following.Stage < Receiving || n.Following.Stage > Recording {
		return
	}
	mutant.Rewrite(*effects, func(writes []protocols.Write) []protocols.Write {
		return slices.Insert(writes, 0, currentEpoch(n, n.Following.Epoch))
	})
}

// currentEpoch writes the metadata of a node with that epoch as its current one.
func currentEpoch(n *Node, epoch Epoch) protocols.Write {
	return protocols.SetMeta{Meta: Meta{
		AcceptedEpoch: n.AcceptedEpoch, CurrentEpoch: epoch, Life: n.Life,
		Configured: n.Active.Configuration.Version,
	}}
}

// forgetAcceptedEpoch has a node keep its two epochs apart, and put only the current one
// on disk.
func forgetAcceptedEpoch(_ *Node, _ protocols.Event, effects *protocols.Effects) {
	mutant.RewriteMeta(*effects, func(meta *Meta) { meta.AcceptedEpoch = meta.CurrentEpoch })
}

// orphan is a scenario in which n3, a former leader, is down with a logged transaction that
// the next leader lacks, having a different one. The text appended to it says how often a
// node then crashes.
const orphan = `
clients: [{at: n3, retry: [n2, n1]}]
workload: {script: [{at: 6s, write: x, value: a}, {at: 11s, write: x, value: b}]}
timeline: [{at: 5s, partition: {isolate: n3}}, {at: 7s, crash: n3}, {at: 8s, heal: all}]
check: {from: 12s, crashes: `
