package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

var mutants = slices.Concat(acceptorMutants, proposerMutants, leaderMutants)

// acceptorMutants err in what was promised, accepted and learned.
var acceptorMutants = []protocols.Mutant{
	{
		Name: "paxos-promise-not-persisted", Property: "promise",
		Error:    "an acceptor promises a ballot that is not on its disk, and forgets it in a crash",
		Source:   "Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1 (disks that forget)",
		Scenario: "paxos-rough-links", Seeds: 1000, Seed: 2,
		World: protocols.World{Breaks: "force-order", Steps: 2, Set: protocols.Settings("crashes=0")},
		Rule:  forgetPromises,
	},
	{
		Name: "paxos-accept-keeps-promise", Property: "promise",
		Error:    "an acceptor accepts in a ballot it did not promise, and later promises a lower one",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2; missing in many descriptions of the accept step",
		Scenario: "paxos-late-ballots", Seeds: 1000, Seed: 1,
		Torture: "paxos-lost-prepares",
		World:   protocols.World{Breaks: "promise", Steps: 12, Set: protocols.Settings("losses=0")},
		Rule:    keepPromise,
	},
	{
		Name: "paxos-failed-fsync-believed", Property: "force-order",
		Error:    "a failed fsync is retried, succeeds, and is trusted, although the pages are lost",
		Source:   "PostgreSQL before 11.2 (fsyncgate, 2018); Rebello et al.: Can Applications Recover from fsync Failures? (USENIX ATC 2020)",
		Scenario: "paxos-rough-links", Seeds: 1000, Seed: 1,
		// The next force at each node is one that fails.
		World: protocols.World{Breaks: "force-order", Steps: 2, Scenario: `
workload:
  script:
    - {at: 2s, client: c1, write: x, value: a}
    - {at: 3s, client: c1, write: x, value: b}
    - {at: 4s, client: c1, write: x, value: c}
    - {at: 5s, client: c1, write: x, value: d}
    - {at: 9s, client: c1, write: x, value: e}
check: {from: 6s, crashes: 0}
`},
		Rule: mutant.LoseForces[*Node](Vote{}, nil), // a page of zeros
	},
	{
		Name: "paxos-empty-disk-votes", Property: "agreement",
		Error:    "a node whose disk was lost votes with the empty one as if it were its first",
		Source:   "ZOOKEEPER-261; Chandra, Griesemer, Redstone: Paxos Made Live (PODC 2007), section 5.1",
		Scenario: "paxos-lost-disk", Seeds: 1000, Seed: 1,
		Torture: "paxos-lost-disk",
		// n1 and n3 have chosen a value of which n2 never heard, and n1 is down.
		World: protocols.World{Breaks: "durability", Steps: 4, Scenario: `
parameters: {proposers: all}
links: {kind: stream}
workload: {script: [{at: 3s, client: c1, write: x, value: a}, {at: 9s, client: c2, write: x, value: b}]}
timeline:
  - {at: 2s, partition: {isolate: n2}}
  - {at: 4s, crash: n1}
  - {at: 4s, crash: n3}
  - {at: 5s, heal: all}
check: {from: 6s, clients: 2, operations: 1, losses: 1}
`},
		Rule: mutant.TakesDiskForNew,
	},
	{
		Name: "paxos-promise-omits-executed", Property: "agreement",
		Error:    "a promise omits slots that the acceptor has executed",
		Source:   "ailidani/paxi: HandleP1a answers with the slots that are not executed",
		Scenario: "isolated-voter", Seeds: 1000, Seed: 1,
		Torture: "paxos-returning-leader",
		World:   protocols.World{Breaks: "durability", Steps: 11, Set: protocols.Settings("crashes=0")},
		Rule:    mutant.Says(func(p *Promise) { p.Chosen = 0 }),
	},
	{
		Name: "paxos-executes-past-hole", Property: "prefix",
		Error:    "a learner that lacks a slot continues with the next",
		Source:   "van Renesse, Altinbuken: Paxos Made Moderately Complex (2015), section 2.1: what slot_out is there to forbid",
		Scenario: "paxos-rough-links", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "prefix", Steps: 14, Set: protocols.Settings("contacts=all losses=0")},
		Rule:  mutant.Before(fillHoles),
	},
}

// proposerMutants err in what is proposed.
var proposerMutants = []protocols.Mutant{
	{
		Name: "paxos-own-value-proposed", Property: "agreement",
		Error:    "a candidate proposes its own value, ignoring what the promises report",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2: what P2c is there to forbid",
		Scenario: "paxos-rough-links", Seeds: 1000, Seed: 3,
		World: protocols.World{Breaks: "p2c", Steps: 8, Set: protocols.Settings("crashes=0")},
		Rule:  mutant.Hears(func(p *Promise) { p.Accepted = nil }),
	},
	{
		Name: "paxos-any-accepted-value", Property: "p2c",
		Error:    "a candidate proposes any accepted value, not that of the highest ballot",
		Source:   "Lamport: Paxos Made Simple (2001), section 2.2; a classic of student solutions",
		Scenario: "paxos-duelling-proposers", Seeds: 1000, Seed: 50,
		Torture: "paxos-returning-leader",
		World: protocols.World{Breaks: "p2c", Steps: 9, Scenario: `
parameters: {proposers: all}
links: {kind: stream}
workload:
  script: [{at: 1s, client: c1, write: x, value: a}, {at: 3s, client: c1, write: x, value: b}]
  random: {from: 6s, rate: 1/s, keys: [x], mix: {write: 1}, clients: [c2, c3]}
timeline: [{at: 2s, partition: {isolate: n1}}, {at: 4s, crash: n1}, {at: 5s, heal: all}]
check: {from: 6s, clients: 2, operations: 2}
`},
		Rule: mutant.Hears(preferTheLowest),
	},
	{
		Name: "paxos-quorum-too-small", Property: "agreement",
		Error:    "a quorum is any set of nodes with twice its size at least n-1",
		Source:   "a classic of student solutions: 2*acks >= n-1",
		Scenario: "paxos-duelling-proposers", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "p2c", Steps: 1, Set: protocols.Settings("crashes=0")},
		Rule:  mutant.Alters(countBadly),
	},
	{
		Name: "paxos-ballots-not-unique", Property: "one-value-a-ballot",
		Error:    "a ballot is a number without the node that made it",
		Source:   "Lamport: The Part-Time Parliament (TOCS 1998), condition B1",
		Scenario: "paxos-duelling-proposers", Seeds: 1000, Seed: 8,
		World: protocols.World{Breaks: "one-value-a-ballot", Steps: 6, Set: protocols.Settings("crashes=0")},
		Rule:  shareBallots,
	},
	{
		Name: "paxos-reconfigure-unprepared", Property: "p2c",
		Error:    "a leader proposes to new members that have not promised its ballot",
		Source:   "Ongaro: bug in single-server membership changes (raft-dev, 2015): a change before an entry of the leader's own term is committed",
		Scenario: "paxos-reconfigure", Seeds: 1000, Seed: 1,
		Torture: "paxos-reconfigure",
		World:   protocols.World{Breaks: "p2c", Steps: 2, Set: protocols.Settings("members=1 changes=1 alpha=1 clients=1 crashes=0")},
		Rule:    mutant.After(assumePromises),
	},
}

// forgetPromises keeps promises made to others off the disk.
func forgetPromises(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	first := len(*out)
	m.Inner.Step(now, event, out)
	n, ok := m.Inner.(*Node)
	if !ok {
		return
	}
	own := &m.Numbers[0] // the last ballot of its own that the node has on its disk
	if e, boots := event.(protocols.Recovered); boots {
		meta, _ := e.Disk.Meta.(Meta)
		*own = uint64(meta.Promised)
	}
	mutant.RewriteMeta((*out)[first:], func(meta *Meta) {
		if meta.Promised.Node() == n.Self {
			*own = uint64(meta.Promised)
		}
		meta.Promised = Ballot(*own)
	})
}

// keepPromise undoes what an Accept does to the promise.
func keepPromise(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	n, ok := m.Inner.(*Node)
	if !ok {
		m.Inner.Step(now, event, out)
		return
	}
	first, promised := len(*out), n.Promised
	m.Inner.Step(now, event, out)
	received, _ := event.(protocols.Received)
	if _, accepts := received.Message.(Accept); accepts {
		n.Promised = min(n.Promised, promised)
	}
	mutant.RewriteMeta((*out)[first:], func(meta *Meta) { meta.Promised = min(meta.Promised, n.Promised) })
}

// fillHoles treats the chosen slots that a node lacks as no-ops.
func fillHoles(n *Node, event protocols.Event) protocols.Event {
	e, _ := event.(protocols.Received)
	var ballot Ballot
	var chosen uint64
	switch x := e.Message.(type) {
	case Commit:
		ballot, chosen = x.Ballot, x.Chosen
	case Heartbeat:
		ballot, chosen = x.Ballot, x.Chosen
	}
	l := &n.Log
	for slot := max(n.Chosen+1, l.First); slot <= chosen && slot < l.First+uint64(len(l.Entries)); slot++ {
		if entry := &l.Entries[slot-l.First]; entry.Ballot != ballot {
			*entry = Entry{Ballot: ballot, Value: Noop{}, Index: n.Stable.Next}
		}
	}
	return event
}

// preferTheLowest reverses the order of the votes' ballots.
func preferTheLowest(p *Promise) {
	p.Accepted = slices.Clone(p.Accepted)
	for i := range p.Accepted {
		p.Accepted[i].Ballot = ^p.Accepted[i].Ballot
	}
}

// countBadly treats a count as a quorum if twice it is at least n-1.
func countBadly(n *Node) {
	n.Options.Q1 = max(1, len(n.Nodes)/2)
	n.Options.Q2 = n.Options.Q1
}

// shareBallots omits the node from the ballots that are sent and reported, and treats an
// answer to any ballot with the same number as an answer to the node's own.
func shareBallots(m *protocols.Mutated, now time.Duration, event protocols.Event, out *protocols.Effects) {
	n, ok := m.Inner.(*Node)
	if !ok {
		m.Inner.Step(now, event, out)
		return
	}
	if e, ok := event.(protocols.Received); ok {
		own := func(b *Ballot) {
			if *b == nameless(n.Leading.Ballot) {
				*b = n.Leading.Ballot
			}
		}
		mutant.Forge(&e.Message, func(x *Promise) { own(&x.Ballot) })
		mutant.Forge(&e.Message, func(x *Accepted) { own(&x.Ballot) })
		mutant.Forge(&e.Message, func(x *HeartbeatReply) { own(&x.Ballot) })
		mutant.Forge(&e.Message, func(x *Reject) { own(&x.Ballot) })
		event = e
	}
	first := len(*out)
	m.Inner.Step(now, event, out)
	effects := (*out)[first:]
	mutant.ForgeSent(effects, func(x *Prepare) { x.Ballot = nameless(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Accept) { x.Ballot = nameless(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Commit) { x.Ballot = nameless(x.Ballot) })
	mutant.ForgeSent(effects, func(x *Heartbeat) { x.Ballot = nameless(x.Ballot) })
	for i := range effects {
		if note, ok := effects[i].(protocols.Note); ok && note.Kind != protocols.Configured {
			note.Term = uint64(nameless(Ballot(note.Term)))
			effects[i] = note
		}
	}
}

// nameless is a ballot without the node that made it.
func nameless(b Ballot) Ballot { return b &^ 0xffff }

// assumePromises assumes that the members of a future configuration have promised, and does
// not ask them.
func assumePromises(n *Node, _ protocols.Event, effects *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Recovering || len(n.Configurations) < 2 {
		return
	}
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if _, asks := send.Message.(Prepare); asks {
			(*effects)[i] = protocols.CancelTimer{} // of no timer
		}
	}
	latest := n.Configurations[len(n.Configurations)-1]
	g.Answered |= latest.Voters
	for _, member := range latest.Members {
		g.Disks[slices.Index(n.Nodes, member.Node)] = member.Disk
	}
}
