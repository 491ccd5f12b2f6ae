package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// A read must see every write that was answered before the read was asked. The
// leader notes how far it has applied when the read reaches it, and then makes
// sure that no other was established by that time: a round of heartbeats, begun
// after the read came, is answered by so many members that no later leader can
// have a quorum of promises without one of them. The node that was asked answers
// when it has applied that far (read index: Ongaro's thesis, section 6.4). With
// reads=lease the leader need not ask.
//
// A node asks for one index at a time, for all reads that arrived earlier; reads that
// arrive while it waits go into the next request, under a new number. An answer is never
// used for a read that arrived after the request (etcd #20418), nor after a restart, which
// resets the numbers (a sweep found a late answer being used that way).

// Read is a client's read that waits for its index.
type Read struct {
	Number  uint64
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Index is the slot that must be applied first; Indexed says whether it is known. Age
	// counts half ticks.
	Index   uint64
	Indexed bool
	Age     uint64
}

// ReadWaiting is a request for an index that waits for a round of heartbeats.
type ReadWaiting struct {
	// From is the position of the node that asked, Number its number.
	From   int
	Life   Incarnation
	Number uint64
	// Index had been applied when the request arrived; Round will confirm it.
	Index uint64
	Round uint64
}

func (n *Node) onRead(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	if n.Options.Reads == ReadLocal || n.leads() && n.leased(now) {
		if result, ok := n.Sessions.Query(e.Command); ok {
			out.Reply(e.Client, e.Request, result)
		}
		return
	}
	n.ReadsAsked++
	n.Reads = append(n.Reads, Read{Number: n.ReadsAsked, Client: e.Client, Request: e.Request, Command: e.Command})
	if n.ReadAsked == 0 {
		n.askIndex(now, out)
	}
}

// askIndex asks for the index of all reads that have none.
func (n *Node) askIndex(now time.Duration, out *protocols.Effects) {
	n.ReadAsked = 0
	if len(n.Reads) == 0 || n.Reads[len(n.Reads)-1].Indexed {
		return
	}
	if n.Stable.Durable == 0 {
		return // the number of this life is not on disk yet
	}
	number := n.Reads[len(n.Reads)-1].Number
	switch {
	case n.leads():
		n.ReadAsked = number
		ReadIndex{Incarnation: n.Life, Number: number}.arrive(n, now, n.Position, out)
	case n.Leader != 0 && n.Leader != n.Self:
		n.ReadAsked = number
		out.Send(n.Leader, ReadIndex{Incarnation: n.Life, Number: number})
	}
}

func (m ReadIndex) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	g := &n.Leading
	if !n.leads() {
		return
	}
	if n.leased(now) {
		n.release(ReadWaiting{From: from, Life: m.Incarnation, Number: m.Number, Index: n.Chosen}, out)
		return
	}
	idle := len(g.Reads) == 0
	g.Reads = append(g.Reads, ReadWaiting{From: from, Life: m.Incarnation, Number: m.Number, Index: n.Chosen, Round: g.Round + 1})
	if idle {
		n.beat(now, out)
	}
}

// confirmReads releases the reads whose round was answered. If others are waiting, it
// begins the next round.
func (n *Node) confirmReads(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	if !n.leads() {
		return
	}
	for len(g.Reads) > 0 && n.confirmed(&g.Reads[0]) {
		read := g.Reads[0]
		g.Reads = g.Reads[1:]
		n.release(read, out)
	}
	if len(g.Reads) > 0 && g.Reads[0].Round > g.Round {
		n.beat(now, out)
	}
}

// confirmed reports whether enough members of the next slot's configuration have answered
// to intersect every quorum of promises.
func (n *Node) confirmed(r *ReadWaiting) bool {
	g := &n.Leading
	if r.Index+1 < n.Configurations[0].From {
		// Nobody remembers who voted then: ask anew.
		r.Index, r.Round = n.Chosen, g.Round+1
		return false
	}
	c := n.at(r.Index + 1)
	count := 0
	for _, m := range c.Members {
		if p, ok := n.lookup(m.Node); ok && g.Acked[p] >= r.Round && g.AckedAs[p] == m.Disk {
			count++
		}
	}
	return count >= n.intersecting(c) || slices.Min(g.Acked) >= r.Round
}

// intersecting is how many members it takes to intersect every phase 1 quorum.
func (n *Node) intersecting(c *Configuration) int { return len(c.Members) - n.q1(c) + 1 }

func (n *Node) release(r ReadWaiting, out *protocols.Effects) {
	reply := ReadIndexReply{Incarnation: r.Life, Number: r.Number, Index: r.Index}
	if r.From == n.Position {
		n.index(reply, out)
	} else {
		out.Send(n.Nodes[r.From], reply)
	}
}

func (m ReadIndexReply) arrive(n *Node, _ time.Duration, _ int, out *protocols.Effects) {
	if n.Options.Reads != ReadLog && m.Incarnation == n.Life && m.Number <= n.ReadsAsked {
		n.index(m, out)
	}
}

// index assigns the index to all reads up to a number: those present when it was requested.
func (n *Node) index(m ReadIndexReply, out *protocols.Effects) {
	for i := range n.Reads {
		if r := &n.Reads[i]; r.Number <= m.Number && !r.Indexed {
			r.Index, r.Indexed = m.Index, true
		}
	}
	if m.Number >= n.ReadAsked {
		n.ReadAsked = 0
	}
	n.answerReads(out)
}

// answerReads answers the reads whose index is applied.
func (n *Node) answerReads(out *protocols.Effects) {
	n.Reads = slices.DeleteFunc(n.Reads, func(r Read) bool {
		if !r.Indexed || r.Index > n.Chosen {
			return false
		}
		if result, ok := n.Sessions.Query(r.Command); ok {
			out.Reply(r.Client, r.Request, result)
		}
		return true
	})
}

// readsOnTick asks again, and refuses reads that waited too long: they had no effect.
func (n *Node) readsOnTick(now time.Duration, out *protocols.Effects) {
	n.Reads = slices.DeleteFunc(n.Reads, func(r Read) bool {
		if r.Age <= n.patience() {
			return false
		}
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
		return true
	})
	for i := range n.Reads {
		n.Reads[i].Age++
	}
	if !n.leads() || n.ReadAsked == 0 {
		n.askIndex(now, out)
	}
}

// beat begins a round of heartbeats. The leader answers itself.
func (n *Node) beat(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	g.Round++
	g.Acked[n.Position], g.AckedAs[n.Position] = g.Round, n.Life.Disk
	n.grantSelf(now)
	n.tell(everybody, Heartbeat{Ballot: g.Ballot, Round: g.Round, Chosen: n.Chosen, Lineage: n.Lineage, Padding: g.Padding}, out)
	n.renew(out)
	n.confirmReads(now, out)
}

func (m Heartbeat) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.refuses(from, m.Ballot, out) {
		return
	}
	n.follow(from, m.Ballot, out)
	n.grant(now, n.Nodes[from])
	n.Starvation.OnHeartbeat(m.Padding)
	out.Send(n.Nodes[from], HeartbeatReply{
		Ballot: m.Ballot, Round: m.Round, Disk: n.Life.Disk, LastLostSlot: n.unsure().Slot,
		StarvedBytes: n.starvedBytes(), Padding: m.Padding,
	})
	n.hear(from, Commit{m.Ballot, m.Chosen, m.Lineage}, out)
}

func (m HeartbeatReply) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Recovering || m.Ballot != g.Ballot || m.Round > g.Round {
		return
	}
	g.Heard[from] = 0
	n.probeLargeMessages(from, &m)
	g.Fill = max(g.Fill, m.LastLostSlot)
	if g.Disks[from] != m.Disk && n.at(n.Chosen+1).has(n.Nodes[from], m.Disk) {
		g.Answered &^= bit(from) // what the lost disk promised the new one did not
	}
	if m.Round <= g.Acked[from] {
		return
	}
	g.Acked[from], g.AckedAs[from] = m.Round, m.Disk
	n.granted(from, m.Round)
	n.renew(out)
	n.confirmReads(now, out)
}

// leaderOnTick sends heartbeats, resends unanswered messages, and gives up when it has not
// heard a quorum for as long as others wait for a leader.
func (n *Node) leaderOnTick(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Recovering {
		return
	}
	c := n.at(n.Chosen + 1)
	heard := 0
	for p := range n.Nodes {
		g.Heard[p]++
		if p == n.Position || g.Heard[p] <= g.Patience && (g.Acked[p] == 0 || c.has(n.Nodes[p], g.AckedAs[p])) {
			heard += int(c.Voters >> uint(p) & 1)
		}
	}
	if heard < n.q2(c) {
		n.loseQuorum("no contact with a quorum", out)
		return
	}
	n.proposeReadmissions(out)
	n.repeat(out)
	n.invite(out)
	n.beat(now, out)
}

// A lease lets the leader answer reads without asking. A node grants it by answering a
// heartbeat: for Lease by its own clock it promises no other node a ballot. The leader
// relies on a grant for LeaseHeld by its own clock, from the instant it sent the heartbeat.
// While it holds grants from enough members to intersect every quorum of promises, no other
// leader can be established.
//
// The assumption: in true time t every clock advances by between (1-d)·t and
// (1+d)·t, where d is the drift bound, and is never set while it runs (use the
// monotonic clock). A grant then lasts at least Lease/(1+d) in true time, and is
// relied on for at most LeaseHeld/(1-d); so LeaseHeld = Lease·(1-d)/(1+d). A
// clock that breaks the assumption breaks the lease, and nothing else: reads may
// be stale, what is chosen stays chosen.
//
// Grants are not on disk: a node that restarts makes no promises for Lease.

// Grant binds a node: until its clock reads Until it promises nobody but To.
type Grant struct {
	To    protocols.NodeID
	Until time.Duration
}

// sentMost is how many rounds of heartbeats are remembered.
const sentMost = 8

// bound reports whether a grant forbids promising a node a ballot.
func (n *Node) bound(now time.Duration, candidate protocols.NodeID) bool {
	return n.Options.Reads == ReadLease && n.Lease.To != candidate && now < n.Lease.Until
}

// grant binds this node to a leader.
func (n *Node) grant(now time.Duration, leader protocols.NodeID) {
	if n.Options.Reads == ReadLease {
		n.Lease = Grant{To: leader, Until: now + n.Options.Lease}
	}
}

// grantSelf binds the leader as it binds the others, at the start of a round.
func (n *Node) grantSelf(now time.Duration) {
	if n.Options.Reads != ReadLease {
		return
	}
	n.grant(now, n.Self)
	g := &n.Leading
	if g.Until == nil {
		g.SentAt = make([]time.Duration, sentMost)
		g.Until = make([]time.Duration, len(n.Nodes))
		for p := range g.Until {
			g.Until[p] = now
		}
	}
	g.SentAt[g.Round%sentMost] = now
	g.Until[n.Position] = now + n.Options.LeaseHeld
}

// granted notes the grant of a node that answered a round.
func (n *Node) granted(from int, round uint64) {
	g := &n.Leading
	if n.Options.Reads == ReadLease && round+sentMost > g.Round {
		g.Until[from] = max(g.Until[from], g.SentAt[round%sentMost]+n.Options.LeaseHeld)
	}
}

// held returns until when the leader holds the lease, on its own clock.
func (n *Node) held() time.Duration {
	g := &n.Leading
	c := n.at(n.Chosen + 1)
	var until []time.Duration
	for _, m := range c.Members {
		if p, ok := n.lookup(m.Node); ok && g.AckedAs[p] == m.Disk {
			until = append(until, g.Until[p])
		}
	}
	wanted := n.intersecting(c)
	if len(until) < wanted {
		return 0
	}
	slices.Sort(until)
	return until[len(until)-wanted]
}

// leased reports whether the leader may answer reads by itself now.
func (n *Node) leased(now time.Duration) bool {
	return n.Options.Reads == ReadLease && n.Leading.Leased != 0 && now < n.Leading.Leased && now < n.held()
}

// renew reports a lease that now lasts longer than previously reported.
func (n *Node) renew(out *protocols.Effects) {
	g := &n.Leading
	if n.Options.Reads != ReadLease || !n.leads() {
		return
	}
	if until := n.held(); until > g.Leased {
		g.Leased = until
		out.Note(protocols.Note{Kind: notes.LeaseAcquired, Term: uint64(g.Ballot), Value: int64(until)})
	}
}
