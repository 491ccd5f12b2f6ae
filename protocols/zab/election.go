package zab

import (
	"cmp"
	"time"

	"quorumlab/protocols"
)

// Fast leader election must bring a quorum of nodes that can talk to one
// another to name the same leader, preferably the one with the best history. It
// guarantees nothing: a wrong pick fails in discovery or synchronization.
// Notifications may be lost with a link, and repeated: a looking node sends its
// vote again after a timeout, and a vote replaces the sender's former one.

// Election is the state of fast leader election.
type Election struct {
	// Round is the logical clock. It is not kept across a crash.
	Round uint64
	// Vote is this node's proposal or, if it is not looking, its answer to nodes that are.
	Vote Vote
	// Votes are those of this round (recvset), Settled those of nodes that
	// follow or lead, of any round (outofelection), both by position.
	Votes   []Notification
	Settled []Notification
	// Wait is the current notification timeout.
	Wait time.Duration
	// Finalizing says that a quorum backs Vote and only better votes are
	// awaited.
	Finalizing bool
}

// notificationWaitMax bounds the doubling of the notification timeout, in
// ticks. ZooKeeper's 60 s would leave a healed ensemble idle for that long.
const notificationWaitMax = 8

// better reports whether v is to be preferred to w: the total order of votes.
func (v Vote) better(w Vote) bool {
	return cmp.Or(cmp.Compare(v.PeerEpoch, w.PeerEpoch), cmp.Compare(v.Zxid, w.Zxid), cmp.Compare(v.Leader, w.Leader)) > 0
}

// agrees reports whether two votes are for the same outcome. Among nodes that
// settled, round and zxid legitimately differ.
func (m Notification) agrees(other Notification) bool {
	if m.State == 0 || other.State == 0 {
		return false
	}
	if m.State == Looking || other.State == Looking {
		return m.Vote == other.Vote
	}
	return m.Vote.Leader == other.Vote.Leader && m.Vote.PeerEpoch == other.Vote.PeerEpoch
}

// elect begins a round of election.
func (n *Node) elect(out *protocols.Effects) {
	e := &n.Election
	if n.DiskHealth.Stalled {
		*e = Election{Round: e.Round}
		out.CancelTimer(protocols.Timer{Name: timerNotification})
		out.CancelTimer(protocols.Timer{Name: timerFinalize})
		return
	}
	e.Round++
	e.Votes = make([]Notification, len(n.Nodes))
	e.Settled = make([]Notification, len(n.Nodes))
	e.Wait = n.Options.Tick
	n.propose(n.ownVote(), out)
	n.armNotification(out)
	n.countLooking(out)
	n.askToMend(out)
}

// ownVote is this node's vote for itself. If it cannot lead, the vote names nobody and only
// states what a leader must have.
func (n *Node) ownVote() Vote {
	vote := Vote{Zxid: n.Had, Round: n.Election.Round, PeerEpoch: n.CurrentEpoch}
	switch {
	case n.stands():
		vote.Leader, vote.Zxid = n.Self, n.History.Last()
	case vote.Zxid == 0: // it gives way, or has another disk and so nothing that a leader must have
		vote.PeerEpoch = 0
	}
	return vote
}

// accepts reports whether a node that does not stand for election can back a vote: it must be for
// another node, which has all that this one may have acknowledged.
func (n *Node) accepts(vote Vote) bool {
	required := n.ownVote()
	if n.eligible() {
		required = Vote{Zxid: n.History.Last(), PeerEpoch: n.CurrentEpoch}
	}
	return vote.Leader != n.Self && vote.better(required)
}

// propose makes a vote this node's own, in the current round, and tells all.
func (n *Node) propose(vote Vote, out *protocols.Effects) {
	e := &n.Election
	vote.Round = e.Round
	e.Vote = vote
	e.Votes[n.Position] = n.notification()
	if e.Finalizing {
		e.Finalizing = false
		out.CancelTimer(protocols.Timer{Name: timerFinalize})
	}
	for p := range n.Nodes {
		if p != n.Position && n.member(p) {
			n.answer(p, out)
		}
	}
}

func (n *Node) notification() Notification {
	m := Notification{Disk: n.Disks[n.Position], State: n.Role, Vote: n.Election.Vote, Seen: n.seen()}
	if n.Active.Configuration.Version > 0 {
		m.Configuration = n.Active.Configuration
	}
	return m
}

func (n *Node) answer(position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], n.notification())
}

// armNotification starts the notification timeout. Its range keeps nodes that
// began together from staying in step.
func (n *Node) armNotification(out *protocols.Effects) {
	wait := n.Election.Wait
	out.SetTimer(protocols.Timer{Name: timerNotification}, wait, wait+wait/4)
}

func (n *Node) onNotificationTimeout(out *protocols.Effects) {
	e := &n.Election
	if n.stands() { // who only asks is no trouble to the others
		e.Wait = min(2*e.Wait, notificationWaitMax*n.Options.Tick)
	}
	// Send to all: none of the voters this node knows of may be left.
	out.SendOthers(n.Self, n.Nodes, n.notification())
	n.tellLost(out)
	n.armNotification(out)
	n.askToMend(out)
}

func (m Notification) arrive(n *Node, position int, out *protocols.Effects) {
	if n.Role != Looking {
		if m.State == Looking {
			n.answer(position, out)
		}
		return
	}
	known := n.Active.Configuration.Version
	if m.Configuration.Version > known {
		n.activate(m.Configuration, out)
		n.presume()
		n.Disks[position] = m.Disk
		if n.elect(out); n.Role != Looking {
			return // it is the only member
		}
	}
	n.Disks[position] = m.Disk
	if !n.stands() && m.State == Looking && !n.accepts(m.Vote) {
		return // that one could not lead, or not make up for what is missing here
	}
	// As far as this node knows, the leader may not be a voter: it may belong to a pending
	// configuration that others have in their logs.
	_, names := n.lookup(m.Vote.Leader)
	if n.eligible() && !names {
		if n.Election.Vote.Leader == n.Nodes[position] { // it was fit to lead when it got this vote
			n.elect(out)
			return
		}
		n.askForRest(position, m.Vote, out)
	}
	switch {
	case m.State != Looking:
		if names {
			n.onSettledVote(position, m, out)
		}
	case m.Configuration.Version < known || n.eligible() && !names:
		n.answer(position, out)
	case n.eligible() && n.voter(position) || names && (!n.eligible() || n.member(position)):
		n.onVote(position, m, out)
	}
}

// onVote handles the vote of another looking node. A non-voting node also backs others,
// since some logs may list it as a voter. It answers only votes that change its mind, so
// that two nodes do not answer each other forever.
func (n *Node) onVote(position int, m Notification, out *protocols.Effects) {
	e := &n.Election
	switch {
	case m.Vote.Round > e.Round || e.Vote.Leader == 0: // who backs nobody has no round of its own
		e.Round = m.Vote.Round
		clear(e.Votes)
		vote := n.ownVote()
		if m.Vote.better(vote) {
			vote = m.Vote
		}
		n.propose(vote, out)
		n.answerStranger(position, out)
	case m.Vote.Round < e.Round:
		if n.eligible() {
			n.answer(position, out)
		}
		return
	case m.Vote.better(e.Vote):
		n.propose(m.Vote, out)
		n.answerStranger(position, out)
	case e.Vote.better(m.Vote) && n.eligible():
		// It has not heard of this vote, or the two crossed. In
		// ZooKeeper a new connection repeats the last message; here the
		// answer makes up for one that was lost while it was away.
		n.answer(position, out)
	}
	e.Votes[position] = m
	n.countLooking(out)
}

// answerStranger sends the vote to a non-member; the members have already been told.
func (n *Node) answerStranger(position int, out *protocols.Effects) {
	if !n.member(position) {
		n.answer(position, out)
	}
}

// countLooking settles the election if a quorum backs the vote. It gives better votes a
// last chance if not all members back it, or if some know of voters unknown to this node. A
// member that may not vote relies on all the others.
func (n *Node) countLooking(out *protocols.Effects) {
	e := &n.Election
	if !n.member(n.Position) || e.Vote.Leader == 0 || !n.backed() {
		return
	}
	all := true
	for p := range e.Votes {
		all = all && (!n.member(p) || e.Votes[p].agrees(e.Votes[n.Position])) && e.Votes[p].Seen <= n.seen()
	}
	switch {
	case all:
		n.settle(e.Vote, out)
	case n.eligible() && !e.Finalizing:
		e.Finalizing = true
		wait := n.Options.FinalizeWait
		out.SetTimer(protocols.Timer{Name: timerFinalize}, wait, wait)
	}
}

func (n *Node) onFinalizeTimeout(out *protocols.Effects) {
	e := &n.Election
	if !e.Finalizing {
		return
	}
	e.Finalizing = false
	if n.backed() {
		n.settle(e.Vote, out)
	}
}

// onSettledVote handles the vote of a following or leading node: this is how a node joins a
// running ensemble. A pending configuration's quorum need not back it: the ensemble may
// have gone on without that transaction.
func (n *Node) onSettledVote(position int, m Notification, out *protocols.Effects) {
	e := &n.Election
	if m.Vote.Round == e.Round {
		e.Votes[position] = m
		if n.Active.backed(n.Disks, agrees(e.Votes, m)) && n.leads(m.Vote, e.Votes) {
			n.settle(m.Vote, out)
			return
		}
	}
	e.Settled[position] = m
	if n.Active.backed(n.Disks, agrees(e.Settled, m)) && n.leads(m.Vote, e.Settled) {
		e.Round = m.Vote.Round
		n.settle(m.Vote, out)
	}
}

// leads reports whether the leader named in a settled vote itself claims to lead. Otherwise
// nodes would keep electing a dead leader that others still follow.
func (n *Node) leads(vote Vote, votes []Notification) bool {
	if vote.Leader == n.Self {
		return vote.Round == n.Election.Round && n.stands()
	}
	position, _ := n.lookup(vote.Leader)
	return votes[position].State == LeadingFollowers && votes[position].Vote.Leader == vote.Leader
}

// agrees tells who votes as m does.
func agrees(votes []Notification, m Notification) func(position int) bool {
	return func(p int) bool { return votes[p].agrees(m) }
}

// backed reports whether a quorum backs this node's vote.
func (n *Node) backed() bool {
	return n.quorum(agrees(n.Election.Votes, n.Election.Votes[n.Position]))
}

// settle ends the election with a vote.
func (n *Node) settle(vote Vote, out *protocols.Effects) {
	e := &n.Election
	vote.Round = e.Round
	*e = Election{Round: e.Round, Vote: vote}
	out.CancelTimer(protocols.Timer{Name: timerNotification})
	out.CancelTimer(protocols.Timer{Name: timerFinalize})
	out.Note(protocols.Note{Kind: Elected, Term: uint64(vote.PeerEpoch), Slot: uint64(vote.Leader)})
	n.follow(vote.Leader, out)
}
