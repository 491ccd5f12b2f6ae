package paxos

import (
	"math"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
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

// prepare starts phase 1 with a ballot higher than any that the node has seen. If the node has
// granted another node a lease that is still valid, it may not promise even its own ballot, so it
// only schedules a later attempt.
func (n *Node) prepare(now time.Duration, out *protocols.Effects) {
	if n.leaseForbids(now, n.Self) {
		n.Proposer = Proposer{}
		n.scheduleElection(now, out)
		return
	}
	ballot := protocols.NewBallot(max(n.HighestSeen, n.Promised).Count()+1, n.Self)
	n.Proposer = Proposer{
		Stage: Preparing, Ballot: ballot, Nonce: protocols.Nonce(now), Disks: make([]uint64, len(n.Nodes)), LostVotes: make([]VoteBound, len(n.Nodes)),
		FillUpTo:   n.openLostVotes().Slot,
		AckedRound: make([]uint64, len(n.Nodes)), AckedDisk: make([]uint64, len(n.Nodes)), Silence: make([]uint64, len(n.Nodes)),
		Pending: map[protocols.ClientID]uint64{}, OpenBytes: n.openBytes(), Timeout: n.attemptTimeout(),
	}
	n.Leader = 0
	n.raisePromise(ballot)
	n.deferMessage(n.Position, n.newPromise(Prepare{Ballot: ballot, From: n.Chosen + 1}), nil)
	voters := n.openSlotVoters()
	for p := range n.Nodes {
		if p != n.Position && voters&bit(p) != 0 {
			n.deferMessage(p, Prepare{Ballot: ballot, From: n.Chosen + 1}, nil)
		}
	}
}

// requestPromises sends Prepare to the acceptors of undecided slots that have not yet promised the
// ballot.
func (n *Node) requestPromises(out *protocols.Effects) {
	proposer := &n.Proposer
	missing := n.openSlotVoters() &^ proposer.Responders
	for p, id := range n.Nodes {
		if p != n.Position && missing&bit(p) != 0 && !n.requestNextPart(p, out) {
			out.Send(id, Prepare{Ballot: proposer.Ballot, From: n.Chosen + 1})
		}
	}
}

// handle is the acceptor's part of Paxos phase 1. If the node may promise the ballot in m, it does
// so. Once the promise is on disk, it replies with the values that it has accepted.
func (m Prepare) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if !n.tryPromise(now, from, m.Ballot, out) {
		return
	}
	if promise := n.newPromise(m); fitsInMessage(promise.Accepted) {
		n.sendWhenDurable(from, promise, nil, out)
	} else {
		n.sendWhenDurable(from, n.newPromisePart(ContinuePrepare(m)), nil, out)
	}
	if n.Options.AllPropose && len(n.Writes) > 0 {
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

// newPromise returns the Promise that answers m, with all of the node's votes from the slot m.From
// on.
func (n *Node) newPromise(m Prepare) Promise {
	p := Promise{Ballot: m.Ballot, Disk: n.Incarnation.Disk, Chosen: n.Chosen, LostVotes: n.openLostVotes()}
	p.Accepted, _ = n.votesFrom(m.From, math.MaxInt, 0)
	return p
}

// handle processes an acceptor's promise at the candidate n. It keeps the highest-ballot vote
// reported for each slot, and counts the promise toward a quorum. The sender is n.Nodes[from].
func (m Promise) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Preparing || m.Ballot != proposer.Ballot || n.ignoresPromise(from, m.Chosen) || n.stepDownIfBehind(m.Chosen, out) {
		return
	}
	n.mergeVotes(from, m.Chosen, m.Accepted, out)
	n.countPromise(now, from, m.Disk, m.LostVotes, out)
}

// countPromise counts the promise of n.Nodes[from] toward the phase 1 quorum, and continues the
// attempt to lead. It is called once all votes in the promise have arrived. disk is the serial
// number of that acceptor's disk. lostVotes bounds the slots and ballots of any votes that the
// acceptor lost to disk damage.
func (n *Node) countPromise(now time.Duration, from int, disk uint64, lostVotes VoteBound, out *protocols.Effects) {
	proposer := &n.Proposer
	proposer.Responders |= bit(from)
	proposer.Disks[from], proposer.LostVotes[from] = disk, lostVotes
	n.continueAttempt(now, out)
}

// openLostVotes returns an upper bound on the slots and ballots of the votes that the node may have
// lost to disk damage. It returns the zero value if all affected slots are already chosen, so that
// the loss no longer matters.
func (n *Node) openLostVotes() VoteBound {
	if n.LostVotes.Slot <= n.Chosen {
		return VoteBound{}
	}
	return n.LostVotes
}

// dismissLostVotes decides which phase 1 promises from acceptors with damaged disks may count
// toward this candidate's quorum. Normally none does, because a vote (accepted value) that the
// acceptor lost may have helped to choose a value. The promise does count if, for every slot that
// the acceptor may have lost, the candidate knows a vote with a ballot at least as high as that of
// the lost vote.
func (n *Node) dismissLostVotes() {
	proposer := &n.Proposer
	for p, lostVotes := range proposer.LostVotes {
		slot := n.Chosen + 1
		for _, vote := range proposer.Inherited {
			if vote.Slot == slot && vote.Ballot >= lostVotes.Ballot {
				slot++
			}
		}
		if slot > lostVotes.Slot {
			proposer.LostVotes[p] = VoteBound{}
		}
	}
}

// stepDownIfBehind makes a leader step down if a promise that arrives after its election shows that
// it lacks chosen slots, and reports whether it did. lastChosen is the last chosen slot according
// to that promise. Such slots can exist only if a node that elected the leader had lost votes
// unnoticed, because its disk was restored from a backup. A leader would wait forever for the
// missing slots, whereas a follower fetches them.
func (n *Node) stepDownIfBehind(lastChosen uint64, out *protocols.Effects) bool {
	if n.Proposer.Stage != Established || lastChosen <= n.Chosen {
		return false
	}
	n.stepDown("a late promise reports more chosen slots", out)
	return true
}

// mergeVotes processes the accepted values (votes) that the acceptor n.Nodes[from] has reported in
// its phase 1 promise. For each slot, this node keeps the vote with the highest ballot, because it
// must propose that value again. The acceptor knows all slots up to lastChosen to be chosen, and
// this node requests any of those that it lacks.
func (n *Node) mergeVotes(from int, lastChosen uint64, votes []Vote, out *protocols.Effects) {
	proposer := &n.Proposer
	if lastChosen > max(proposer.MaxPromiseChosen, n.Chosen) {
		proposer.Ahead = bit(from)
	}
	proposer.MaxPromiseChosen = max(proposer.MaxPromiseChosen, lastChosen)
	for _, vote := range votes {
		proposer.MaxVoteChosen = max(proposer.MaxVoteChosen, vote.Chosen)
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

// hasPhase1Quorum reports whether a phase 1 quorum of configuration c has promised this node's
// ballot or, during a pre-vote, has granted the pre-vote.
func (n *Node) hasPhase1Quorum(c *Configuration) bool {
	count, _ := n.countResponders(c)
	return count >= n.phase1Quorum(c)
}

// countResponders returns the number of members of c whose promise or pre-vote counts toward a
// quorum. lost lists the members that replied but do not count, because their disk was replaced or
// they lost a vote for an undecided slot.
func (n *Node) countResponders(c *Configuration) (count int, lost []protocols.NodeID) {
	proposer := &n.Proposer
	for _, m := range c.Members {
		switch p, ok := n.positionOf(m.Node); {
		case !ok || proposer.Responders&bit(p) == 0:
		case proposer.Disks[p] == m.Disk && proposer.LostVotes[p].Slot <= n.Chosen:
			count++
		default:
			lost = append(lost, m.Node)
		}
	}
	return count, lost
}

// reportQuorumLoss checks whether so many members have lost their disks, or the votes recorded
// there, that the rest cannot form a quorum. The first time that is so, it adds an event to the
// trace.
func (n *Node) reportQuorumLoss(out *protocols.Effects) {
	c := n.configurationAt(n.Chosen + 1)
	if _, lost := n.countResponders(c); !n.QuorumLossReported && len(c.Members)-len(lost) < max(n.phase1Quorum(c), n.phase2Quorum(c)) {
		n.QuorumLossReported = true
		out.Note(protocols.QuorumLostNote(lost))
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
		proposer.Stage, proposer.Age, proposer.OpenBytes = Recovering, 0, 0
		proposer.Next, proposer.Progress = n.Chosen+1, grayfailure.Watchdog{}
		proposer.Inherited = slices.DeleteFunc(proposer.Inherited, func(v Vote) bool { return v.Slot <= n.Chosen })
		n.Leader = n.Self
		out.Note(protocols.Note{Kind: protocols.Role, Term: uint64(proposer.Ballot), Text: "leading"})
		n.sendHeartbeats(now, out)
	}
	n.propose(out)
	n.establish(now, out)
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
	proposer.Stage = Established
	n.FailedAttempts, n.QuorumLossReported, n.IgnoredPromisers = 0, false, 0
	out.Note(protocols.Note{Kind: protocols.Leading, Term: uint64(proposer.Ballot)})
	n.serveWaitingClients(now, out)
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

// fitsInMessage reports whether the votes fit in one Promise.
func fitsInMessage(votes []Vote) bool {
	bytes := 0
	for i := range votes {
		bytes += voteBytes + sizeOf(votes[i].Value)
	}
	return bytes < maxBatchBytes
}

// newPromisePart returns the next part of a phase 1 promise that is too large for one message. The
// part holds this acceptor's votes (accepted values), starting at the slot m.From. Votes in the
// promised ballot are omitted, because the candidate itself proposed those values.
func (n *Node) newPromisePart(m ContinuePrepare) PromisePart {
	p := PromisePart{Ballot: m.Ballot, Disk: n.Incarnation.Disk, Chosen: n.Chosen, LostVotes: n.openLostVotes(), First: m.From}
	p.Accepted, p.Next = n.votesFrom(m.From, maxBatchBytes, m.Ballot)
	return p
}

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
			bytes += voteBytes + sizeOf(e.Value)
		}
	}
	return votes, 0
}

// handle answers a candidate that asks for the next part of a promise whose votes did not fit in
// one message. The reply is always a PromisePart, even if the remaining votes would fit in a
// Promise, because only a PromisePart says at which slot its votes begin.
func (m ContinuePrepare) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.tryPromise(now, from, m.Ballot, out) {
		n.sendWhenDurable(from, n.newPromisePart(m), nil, out)
	}
}

// handle processes, at the candidate n, one part of a promise that is too large for one message. It
// merges the votes in that part with those already received, and requests the next part. The
// promise counts toward a quorum once its last part has arrived and no earlier part is missing.
func (m PromisePart) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Preparing || m.Ballot != proposer.Ballot || proposer.Responders&bit(from) != 0 && proposer.Disks[from] == m.Disk ||
		n.ignoresPromise(from, m.Chosen) || n.stepDownIfBehind(m.Chosen, out) {
		return
	}
	if proposer.PartialPromises == nil {
		proposer.PartialPromises = make([]PartialPromise, len(n.Nodes))
	}
	partial := &proposer.PartialPromises[from]
	if partial.Disk != m.Disk {
		*partial = PartialPromise{Disk: m.Disk}
	}
	if m.First > max(partial.Next, n.Chosen+1) {
		return // An earlier part is missing.
	}
	n.mergeVotes(from, m.Chosen, m.Accepted, out)
	switch {
	case m.Next == 0:
		*partial = PartialPromise{}
		n.countPromise(now, from, m.Disk, m.LostVotes, out)
	case m.Next > partial.Next:
		// The attempt does not time out as long as parts keep arriving.
		partial.Next, partial.Age, proposer.Age = m.Next, 0, 0
		out.Send(n.Nodes[from], ContinuePrepare{Ballot: proposer.Ballot, From: m.Next})
	}
}

// requestNextPart retries the transfer of a promise that is too large for one message. It reports
// whether the acceptor n.Nodes[position] has sent only some parts of its promise. If so, it asks
// again for the next part, but only on every second call, because parts are large.
func (n *Node) requestNextPart(position int, out *protocols.Effects) bool {
	proposer := &n.Proposer
	if proposer.PartialPromises == nil || proposer.PartialPromises[position].Next == 0 {
		return false
	}
	partial := &proposer.PartialPromises[position]
	if partial.Age++; partial.Age > 1 {
		partial.Age = 0
		out.Send(n.Nodes[position], ContinuePrepare{Ballot: proposer.Ballot, From: max(partial.Next, n.Chosen+1)})
	}
	return true
}
