package paxos

import (
	"math"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/support/grayfailure"
)

// Phase 1 must find every value that may have been chosen in a lower ballot, and ensure that no
// more values are chosen in lower ballots. A promise covers all slots at once. The slots up to
// Promise.Chosen are chosen, so the candidate must learn them and propose nothing there. For later
// slots the promise lists the acceptor's votes.
//
// A slot may be proposed once a phase 1 quorum of the slot's own configuration has promised. For a
// configuration that takes effect later, the same ballot is prepared with its members once it is
// known.
//
// A leader is established when it has applied all inherited values and has promises from every
// known configuration. It then has every command that was ever acknowledged.
//
// This file follows "Paxos Made Simple", section 2.2: prepare is phase 1(a), Prepare.handle is phase
// 1(b), and Promise.handle collects what phase 2(a) needs. What the paper does not have is in
// lost_disks.go and promise_parts.go.

// prepare starts phase 1 with a ballot higher than any that the node has seen. If the node has
// granted another node a lease that is still valid, it may not promise even its own ballot, so it
// only schedules a later attempt.
func (n *Node) prepare(now time.Duration, out *protocols.Effects) {
	highest := max(n.HighestSeen, n.Promised)
	ballot := highest.After(n.Self)
	if n.leaseForbids(now, n.Self) || ballot < highest { // In the second case, the ballots are used up.
		n.Proposer = Proposer{}
		n.scheduleElection(now, out)
		return
	}
	protocols.Assert(ballot > n.Promised, "a node never starts a ballot twice")
	n.Proposer = n.newProposer(now, ballot)
	n.Leader = 0
	n.raisePromise(ballot)
	n.deferMessage(n.Position, n.newPromise(Prepare{Ballot: ballot, From: n.Chosen + 1}, math.MaxInt), nil)
	voters := n.openSlotVoters()
	for p := range n.Nodes {
		if p != n.Position && voters&bit(p) != 0 {
			n.deferMessage(p, Prepare{Ballot: ballot, From: n.Chosen + 1}, nil)
		}
	}
}

// handle is the acceptor's part of Paxos phase 1. If the node may promise the ballot in m, it does
// so. Once the promise is on disk, it replies with the values that it has accepted.
func (m Prepare) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if !n.tryPromise(now, from, m.Ballot, out) {
		return
	}
	if promise := n.newPromise(m, n.replyBytes(from, true)); n.admitPromise(now, from, promise.Accepted, out) {
		n.sendWhenDurable(from, promise, nil, out)
	}
	if n.Options.AllPropose && n.Writes.Len() > 0 {
		n.retryElection(now, out)
	}
}

// tryPromise promises the given ballot to the candidate n.Nodes[from], and reports whether it did.
// It refuses if this node has promised a higher ballot, or is still bound by a lease that it has
// granted.
func (n *Node) tryPromise(now time.Duration, from int, ballot Ballot, out *protocols.Effects) bool {
	if n.leaseForbids(now, n.Nodes[from]) || n.rejectIfStale(from, ballot, out) {
		return false
	}
	if ballot > n.Promised {
		n.stepDown("promised a higher ballot", out)
		n.Leader = 0
		n.raisePromise(ballot)
	}
	n.resetElectionTimer(out)
	return true
}

// newPromise returns the Promise that answers m, with the node's votes from the slot m.From on, up to maxBytes.
func (n *Node) newPromise(m Prepare, maxBytes int) Promise {
	protocols.Assert(m.Ballot == n.Promised, "an acceptor reports its votes only for the ballot that it has promised last")
	p := Promise{Ballot: m.Ballot, Disk: n.Incarnation.Disk, Chosen: n.Chosen, LostVotes: n.openLostVotes(), First: m.From}
	if p.Accepted, p.Next = n.votesFrom(m.From, maxBytes, 0); p.Next != 0 {
		// The candidate knows its own proposals. With them, the parts would not end while it leads.
		p.Accepted, p.Next = n.votesFrom(m.From, maxBytes, m.Ballot)
	}
	return p
}

// handle processes an acceptor's promise at the candidate n. It keeps the highest-ballot vote
// reported for each slot, and counts the promise toward a quorum. The sender is n.Nodes[from].
func (m Promise) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Preparing || m.Ballot != proposer.Ballot || n.stepDownIfBehind(m.Chosen, out) || n.followsGap(from, &m) {
		return
	}
	n.mergeVotes(from, m.Chosen, m.Accepted, out)
	if m.Next != 0 {
		n.requestNextPart(from, &m, out)
		return
	}
	delete(proposer.PartialPromises, n.Nodes[from])
	proposer.recordPromiser(from, m.Disk, m.LostVotes)
	n.continueAttempt(now, out)
}

// mergeVotes processes the accepted values (votes) that the acceptor n.Nodes[from] has reported in
// its phase 1 promise. For each slot, this node keeps the vote with the highest ballot, because it
// must propose that value again. The acceptor knows all slots up to lastChosen to be chosen, and
// this node requests any of those that it lacks.
func (n *Node) mergeVotes(from int, lastChosen uint64, votes []Vote, out *protocols.Effects) {
	proposer := &n.Proposer
	proposer.MaxPromiseChosen = max(proposer.MaxPromiseChosen, lastChosen)
	proposer.recordChosenPrefix(votes)
	for _, vote := range votes {
		if vote.Slot > n.Chosen && (proposer.Stage == Preparing || vote.Slot >= proposer.Next) {
			n.inheritVote(vote)
		}
	}
	if lastChosen > n.Chosen {
		n.requestChosen(from, out)
	}
}

// inheritVote records a vote that a promise reported, unless the candidate already knows one for
// the same slot in a ballot at least as high. The candidate will propose the recorded values again.
func (n *Node) inheritVote(vote Vote) {
	proposer := &n.Proposer
	at, found := slices.BinarySearchFunc(proposer.Inherited, vote.Slot, func(v Vote, slot uint64) int {
		return int(int64(v.Slot - slot))
	})
	switch {
	case !found:
		proposer.Inherited = slices.Insert(proposer.Inherited, at, vote)
	case proposer.Inherited[at].Ballot < vote.Ballot:
		proposer.Inherited[at] = vote
	}
}

// continueAttempt advances a candidate's attempt to lead, after the candidate has received a
// promise or some chosen values that it lacked. Once a phase 1 quorum has promised, the candidate
// starts to propose again the values that the promises reported.
func (n *Node) continueAttempt(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Preparing || n.Chosen < proposer.MaxPromiseChosen {
		return
	}
	if proposer.Stage == Preparing {
		n.dismissLostVotes()
		if !n.hasPhase1Quorum(n.configurationAt(n.Chosen + 1)) {
			return
		}
		proposer.Stage = Recovering
		proposer.Timeout = min(proposer.Timeout, max(2*proposer.Age, n.Options.ElectionTimeout))
		proposer.Age = 0
		proposer.Next = n.Chosen + 1
		proposer.Progress = grayfailure.Watchdog{}
		proposer.Inherited = slices.DeleteFunc(proposer.Inherited, func(v Vote) bool { return v.Slot <= n.Chosen })
		proposer.Peers = slices.Repeat([]Peer{{Next: proposer.Next}}, len(n.Nodes))
		n.Leader = n.Self
		out.Note(protocols.Note{Kind: protocols.Role, Term: uint64(proposer.Ballot), Text: "leading"})
		n.sendHeartbeats(now, anyRoundsBehind, nil, out)
	}
	n.propose(now, out)
	n.establish(now, out)
}

// requestPromises sends Prepare to the acceptors of undecided slots that have not yet promised the
// ballot.
func (n *Node) requestPromises(out *protocols.Effects) {
	proposer := &n.Proposer
	missing := n.openSlotVoters() &^ proposer.Responders
	for p, id := range n.Nodes {
		if p != n.Position && missing&bit(p) != 0 {
			out.Send(id, Prepare{Ballot: proposer.Ballot, From: max(n.Chosen+1, proposer.PartialPromises[id].Next)})
		}
	}
}

// rejectIfStale reports whether the given ballot is lower than the one that this node has promised.
// If so, it sends Reject to n.Nodes[from].
func (n *Node) rejectIfStale(from int, ballot Ballot, out *protocols.Effects) bool {
	n.observeBallot(ballot)
	if ballot >= n.Promised {
		return false
	}
	out.Send(n.Nodes[from], Reject{Ballot: ballot, Promised: n.Promised})
	return true
}

// raisePromise promises the given ballot if it is higher than the current promise, and queues the
// new promise for the disk. Accepting a value in a ballot also promises that ballot.
func (n *Node) raisePromise(ballot Ballot) {
	n.observeBallot(ballot)
	if ballot > n.Promised {
		n.Promised = ballot
		n.writeMeta()
	}
}

// observeBallot records that the node has seen the given ballot, so that the next ballot it starts
// is higher.
func (n *Node) observeBallot(ballot Ballot) { n.HighestSeen = max(n.HighestSeen, ballot) }

// votesFrom returns the node's votes for the undecided slots from firstSlot on, except votes in
// skipBallot. The list ends once its size reaches maxBytes. next is the first slot that did not
// fit, or 0 if all did.
func (n *Node) votesFrom(firstSlot uint64, maxBytes int, skipBallot Ballot) (votes []Vote, next uint64) {
	bytes := 0
	settled := n.DurableChosen
	if settled <= n.Chosen {
		settled = 0 // Promise.Chosen already says as much.
	}
	for slot := max(n.Chosen+1, firstSlot, n.Log.First); slot < n.Log.nextSlot(); slot++ {
		if bytes >= maxBytes {
			return votes, slot
		}
		if e := n.Log.entryAt(slot); e != nil && e.Ballot != skipBallot {
			votes = append(votes, Vote{Slot: slot, Ballot: e.Ballot, Value: e.Value, Chosen: settled})
			bytes += catchup.SizeOf(e.Value)
		}
	}
	return votes, 0
}

// hasPhase1Quorum reports whether a phase 1 quorum of configuration c has promised this node's
// ballot or, during a pre-vote, has granted the pre-vote.
func (n *Node) hasPhase1Quorum(c *Configuration) bool {
	count := 0
	for _, m := range c.Members {
		if p, responded := n.responderPosition(m); responded && !n.hasForgotten(p, m) {
			count++
		}
	}
	return count >= n.phase1Quorum(c)
}

// responderPosition returns the index of member in n.Nodes, and whether it has promised this node's
// ballot or granted its pre-vote.
func (n *Node) responderPosition(member Member) (position int, responded bool) {
	position, known := n.positionOf(member.Node)
	return position, known && n.Proposer.Responders&bit(position) != 0
}

// establish lets a new leader start to serve clients, if it is ready. It must have applied all
// values that earlier leaders left undecided. It must also have a quorum of promises from each set
// of members that it knows of, including those of a pending membership change.
func (n *Node) establish(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage != Recovering || n.Chosen < proposer.MaxPromiseChosen || len(proposer.Inherited) > 0 || proposer.Next != n.Chosen+1 {
		return
	}
	for _, c := range n.configurationsFrom(n.Chosen + 1) {
		if !n.hasPhase1Quorum(&c) {
			return
		}
	}
	protocols.Assert(len(proposer.Open) == 0, "a leader serves clients only after it has applied all inherited values")
	proposer.Stage = Established
	n.FailedAttempts = 0
	n.QuorumLossReported = false
	out.Note(protocols.Note{Kind: protocols.Leading, Term: uint64(proposer.Ballot)})
	proposer.Queue = slices.DeleteFunc(proposer.Queue, n.isExecuted)
	n.resubmit()
	n.propose(now, out)
}
