package paxos

import (
	"math"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
)

// The first phase must find whatever may have been chosen in lower ballots, in any slot,
// and ensure that nothing more is chosen in them. A promise covers all slots at once. Those
// up to the promiser's Chosen are chosen, whether or not it still has them, and the
// candidate must learn them and propose nothing there; for later slots it gives its votes.
//
// A slot may be proposed once a phase 1 quorum of the slot's own configuration has
// promised. For a configuration that takes effect later, the same ballot is prepared with
// its members once it is known.
//
// A leader is established when all that it inherited is applied, and no known
// configuration can hold more: then it has every command that was ever answered.

// prepare begins an attempt with a ballot above all that were ever seen, unless
// the node has granted a lease: its own promise would count like any other.
func (n *Node) prepare(now time.Duration, out *protocols.Effects) {
	if n.bound(now, n.Self) {
		n.Leading = Leading{}
		n.arm(out)
		return
	}
	ballot := protocols.NewBallot(max(n.Seen, n.Promised).Count()+1, n.Self)
	n.Leading = Leading{
		Stage: Preparing, Ballot: ballot, Nonce: protocols.Nonce(now), Disks: make([]uint64, len(n.Nodes)), Unsure: make([]VoteBound, len(n.Nodes)),
		Fill:  n.unsure().Slot,
		Acked: make([]uint64, len(n.Nodes)), AckedAs: make([]uint64, len(n.Nodes)), Heard: make([]uint64, len(n.Nodes)),
		Pending: map[protocols.ClientID]uint64{}, OpenBytes: n.openBytes(), Patience: n.endurance(),
	}
	n.Leader = 0
	n.raise(ballot)
	n.hold(n.Position, n.promise(Prepare{Ballot: ballot, From: n.Chosen + 1}), nil)
	voters := n.electorate()
	for p := range n.Nodes {
		if p != n.Position && voters&bit(p) != 0 {
			n.hold(p, Prepare{Ballot: ballot, From: n.Chosen + 1}, nil)
		}
	}
}

// invite requests a promise from voters on future slots that have not given one.
func (n *Node) invite(out *protocols.Effects) {
	g := &n.Leading
	missing := n.electorate() &^ g.Answered
	for p, id := range n.Nodes {
		if p != n.Position && missing&bit(p) != 0 && !n.continues(p, out) {
			out.Send(id, Prepare{Ballot: g.Ballot, From: n.Chosen + 1})
		}
	}
}

func (m Prepare) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if !n.mayPromise(now, from, m.Ballot, out) {
		return
	}
	if promise := n.promise(m); fits(promise.Accepted) {
		n.vow(from, promise, nil, out)
	} else {
		n.vow(from, n.part(ContinuePrepare(m)), nil, out)
	}
	if n.Options.AllPropose && len(n.Waits) > 0 {
		n.again(out)
	}
}

// mayPromise reports whether the node may promise a ballot, and if so makes it the
// promised one.
func (n *Node) mayPromise(now time.Duration, from int, ballot Ballot, out *protocols.Effects) bool {
	if n.bound(now, n.Nodes[from]) || n.refuses(from, ballot, out) {
		return false
	}
	if ballot > n.Promised {
		n.depose("promised a higher ballot", out)
		n.Leader = 0
		n.raise(ballot)
	}
	n.disarm(out)
	return true
}

// promise builds the promise for the currently promised ballot.
func (n *Node) promise(m Prepare) Promise {
	p := Promise{Ballot: m.Ballot, Disk: n.Life.Disk, Chosen: n.Chosen, LostVotes: n.unsure()}
	p.Accepted, _ = n.accepted(m.From, math.MaxInt, 0)
	return p
}

func (m Promise) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Preparing || m.Ballot != g.Ballot || n.ignoresPromise(from, m.Chosen) || n.resignsIfBehind(m.Chosen, out) {
		return
	}
	n.takeUpVotes(from, m.Chosen, m.Accepted, out)
	n.count(now, from, m.Disk, m.LostVotes, out)
}

// count counts a promise whose votes have all been processed.
func (n *Node) count(now time.Duration, from int, disk uint64, unsure VoteBound, out *protocols.Effects) {
	g := &n.Leading
	g.Answered |= bit(from)
	g.Disks[from], g.Unsure[from] = disk, unsure
	n.lead(now, out)
}

// unsure returns the bound within which the node may have cast votes it does not know, or
// nothing if all slots up to there are chosen.
func (n *Node) unsure() VoteBound {
	if n.Unsure.Slot <= n.Chosen {
		return VoteBound{}
	}
	return n.Unsure
}

// reassure counts the nodes whose missing votes do not matter (recovery.go): for each slot
// those votes may be for, the candidate knows a vote in a ballot at least as high.
func (n *Node) reassure() {
	g := &n.Leading
	for p, unsure := range g.Unsure {
		slot := n.Chosen + 1
		for _, vote := range g.Inherited {
			if vote.Slot == slot && vote.Ballot >= unsure.Ballot {
				slot++
			}
		}
		if slot > unsure.Slot {
			g.Unsure[p] = VoteBound{}
		}
	}
}

// resignsIfBehind deposes an established leader, and reports true, if a late promise knows of more chosen
// slots than it has. That cannot happen unless its quorum included an older copy of a disk that nobody
// could notice. As a follower it learns those slots, or that its log diverges; as the leader it would
// wait for ever.
func (n *Node) resignsIfBehind(chosen uint64, out *protocols.Effects) bool {
	if n.Leading.Stage != Established || chosen <= n.Chosen {
		return false
	}
	n.depose("a late promise reports more chosen slots", out)
	return true
}

// takeUpVotes processes the contents of a promise, or of a part of one.
func (n *Node) takeUpVotes(from int, chosen uint64, votes []Vote, out *protocols.Effects) {
	g := &n.Leading
	if chosen > max(g.Known, n.Chosen) {
		g.Ahead = bit(from)
	}
	g.Known = max(g.Known, chosen)
	for _, vote := range votes {
		g.Settled = max(g.Settled, vote.Chosen)
		if vote.Slot > n.Chosen && (g.Stage == Preparing || vote.Slot >= g.Next) {
			n.inherit(vote)
		}
	}
	if chosen > n.Chosen {
		n.ask(from, out)
	}
}

// inherit records a vote, keeping the one with the highest ballot for each slot.
func (n *Node) inherit(vote Vote) {
	g := &n.Leading
	at, found := slices.BinarySearchFunc(g.Inherited, vote.Slot, func(v Vote, slot uint64) int {
		return int(int64(v.Slot - slot))
	})
	switch {
	case !found:
		g.Inherited = slices.Insert(g.Inherited, at, vote)
	case g.Inherited[at].Ballot < vote.Ballot:
		g.Inherited[at] = vote
	}
}

// promised reports whether a phase 1 quorum has promised the ballot.
func (n *Node) promised(c *Configuration) bool {
	count, _ := n.answered(c)
	return count >= n.q1(c)
}

// answered counts the members that answered with their voting disks and that know all their
// votes in future slots. It also returns the others that answered.
func (n *Node) answered(c *Configuration) (count int, lost []protocols.NodeID) {
	g := &n.Leading
	for _, m := range c.Members {
		switch p, ok := n.lookup(m.Node); {
		case !ok || g.Answered&bit(p) == 0:
		case g.Disks[p] == m.Disk && g.Unsure[p].Slot <= n.Chosen:
			count++
		default:
			lost = append(lost, m.Node)
		}
	}
	return count, lost
}

// tellLost reports once that no quorum is possible until lost disks are back, and whose they are.
func (n *Node) tellLost(out *protocols.Effects) {
	c := n.at(n.Chosen + 1)
	if _, lost := n.answered(c); !n.Bereft && len(c.Members)-len(lost) < max(n.q1(c), n.q2(c)) {
		n.Bereft = true
		out.Note(protocols.QuorumLostNote(lost))
	}
}

// lead goes on with the attempt when something that it waits for has come.
func (n *Node) lead(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Preparing || n.Chosen < g.Known {
		return
	}
	if g.Stage == Preparing {
		n.reassure()
		if !n.promised(n.at(n.Chosen + 1)) {
			return
		}
		g.Stage, g.Age, g.OpenBytes = Recovering, 0, 0
		g.Next, g.Progress = n.Chosen+1, grayfailure.Watchdog{}
		g.Inherited = slices.DeleteFunc(g.Inherited, func(v Vote) bool { return v.Slot <= n.Chosen })
		n.Leader = n.Self
		out.Note(protocols.Note{Kind: protocols.Role, Term: uint64(g.Ballot), Text: "leading"})
		n.beat(now, out)
	}
	n.propose(out)
	n.establish(now, out)
}

// establish lets the leader serve once there can be nothing left for it to learn.
func (n *Node) establish(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage != Recovering || n.Chosen < g.Known || len(g.Inherited) > 0 || g.Next != n.Chosen+1 {
		return
	}
	for _, c := range n.from(n.Chosen + 1) {
		if !n.promised(&c) {
			return
		}
	}
	g.Stage = Established
	n.Failures, n.Bereft, n.Unhelpful = 0, false, 0
	out.Note(protocols.Note{Kind: protocols.Leading, Term: uint64(g.Ballot)})
	n.takeUp(now, out)
}

// A promise carries the votes for all open slots, which may exceed a driver's frame: such a
// promise would be dropped every time, and nobody could be elected any more. So a promise
// with many bytes of votes comes in parts: the candidate asks for the rest from where a
// part ended, and counts the promise once the last part has arrived and no earlier one is
// missing. Parts may be lost, duplicated and delayed: each states its range of slots, and
// is processed if it begins at or before the first slot still missing.
//
// The parts are sent at different times but still make up one promise: from the first part
// on, the promiser accepts nothing below the ballot, so what it reported for a slot stays
// true, except for slots that it learns are chosen. Those are covered by the Chosen of a
// later part, and the candidate then learns them. A restart between two parts does not
// matter either, because promise and votes are on disk. If the disk is lost, the node comes
// back as another acceptor, with votes of its own: each part names its disk, and parts from
// another acceptor are requested again.

// voteBytes is the approximate size of a vote without its value.
const voteBytes = 64

// fits reports whether these votes fit in one message.
func fits(votes []Vote) bool {
	bytes := 0
	for i := range votes {
		bytes += voteBytes + sizeOf(votes[i].Value)
	}
	return bytes < batchBytes
}

// part builds the part, starting at a slot, of the promise for the currently promised
// ballot. It omits votes in that ballot: the requester proposed them.
func (n *Node) part(m ContinuePrepare) PromisePart {
	p := PromisePart{Ballot: m.Ballot, Disk: n.Life.Disk, Chosen: n.Chosen, LostVotes: n.unsure(), First: m.From}
	p.Accepted, p.Next = n.accepted(m.From, batchBytes, m.Ballot)
	return p
}

// accepted returns the node's votes from a slot on, except those in one ballot, up to a
// byte limit; next is the slot where it stopped, 0 if none are left.
func (n *Node) accepted(from uint64, most int, but Ballot) (votes []Vote, next uint64) {
	bytes := 0
	settled := n.Settled
	if settled <= n.Chosen {
		settled = 0 // that is told already
	}
	for slot := max(n.Chosen+1, from, n.Log.First); slot < n.Log.next(); slot++ {
		if bytes >= most {
			return votes, slot
		}
		if e := n.Log.at(slot); e != nil && e.Ballot != but {
			votes = append(votes, Vote{Slot: slot, Ballot: e.Ballot, Value: e.Value, Chosen: settled})
			bytes += voteBytes + sizeOf(e.Value)
		}
	}
	return votes, 0
}

// arrive: the node sends the next part. It sends a part even if that is the whole promise
// of an acceptor other than the one that sent the first: only a part states its first slot.
func (m ContinuePrepare) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.mayPromise(now, from, m.Ballot, out) {
		n.vow(from, n.part(m), nil, out)
	}
}

func (m PromisePart) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Preparing || m.Ballot != g.Ballot || g.Answered&bit(from) != 0 && g.Disks[from] == m.Disk ||
		n.ignoresPromise(from, m.Chosen) || n.resignsIfBehind(m.Chosen, out) {
		return
	}
	if g.Told == nil {
		g.Told = make([]Told, len(n.Nodes))
	}
	told := &g.Told[from]
	if told.Disk != m.Disk {
		*told = Told{Disk: m.Disk}
	}
	if m.First > max(told.Next, n.Chosen+1) {
		return // one before it is missing
	}
	n.takeUpVotes(from, m.Chosen, m.Accepted, out)
	switch {
	case m.Next == 0:
		*told = Told{}
		n.count(now, from, m.Disk, m.LostVotes, out)
	case m.Next > told.Next:
		// The attempt lasts as long as there is more to report.
		told.Next, told.Age, g.Age = m.Next, 0, 0
		out.Send(n.Nodes[from], ContinuePrepare{Ballot: g.Ballot, From: m.Next})
	}
}

// continues asks for the next part of a multipart promise, once every two half ticks,
// because parts are large. It reports whether the promise is multipart.
func (n *Node) continues(position int, out *protocols.Effects) bool {
	g := &n.Leading
	if g.Told == nil || g.Told[position].Next == 0 {
		return false
	}
	told := &g.Told[position]
	if told.Age++; told.Age > 1 {
		told.Age = 0
		out.Send(n.Nodes[position], ContinuePrepare{Ballot: g.Ballot, From: max(told.Next, n.Chosen+1)})
	}
	return true
}
