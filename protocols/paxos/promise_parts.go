package paxos

import (
	"time"

	"quorumlab/protocols"
)

// A promise carries the votes for all open slots, which may exceed a driver's frame, or what
// a link carries within the timeout. Then nobody could be elected any more. So a promise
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

// PartialPromise is a candidate's progress in receiving one acceptor's multipart promise.
type PartialPromise struct {
	// Disk is the serial number of the disk of the acceptor that sent the parts.
	Disk uint64
	// Next is the first slot whose votes have not arrived, or 0 if no part has arrived.
	Next uint64
}

// voteBytes is the approximate size of a vote without its value.
const voteBytes = 64

// sizeOfVotes returns the approximate size of a message with the given votes.
func sizeOfVotes(votes []Vote) (bytes int) {
	for i := range votes {
		bytes += voteBytes + sizeOf(votes[i].Value)
	}
	return bytes
}

// sendPromise answers m with the whole promise if it fits in one message, and otherwise with its first part.
func (n *Node) sendPromise(now time.Duration, to int, m Prepare, out *protocols.Effects) {
	promise := n.newPromise(m)
	if sizeOfVotes(promise.Accepted) >= n.replyBytes(to, true) {
		n.sendPromisePart(now, to, ContinuePrepare(m), out)
	} else if n.admitPromise(now, to, promise.Accepted, out) {
		n.sendWhenDurable(to, promise, nil, out)
	}
}

// sendPromisePart answers m with the requested part of a promise.
func (n *Node) sendPromisePart(now time.Duration, to int, m ContinuePrepare, out *protocols.Effects) {
	part := n.newPromisePart(m, n.replyBytes(to, true))
	if n.admitPromise(now, to, part.Accepted, out) {
		n.sendWhenDurable(to, part, nil, out)
	}
}

// admitPromise is admitReply for a promise with the given votes. The request does not identify the reply,
// because its first slot rises while the candidate catches up.
func (n *Node) admitPromise(now time.Duration, to int, votes []Vote, out *protocols.Effects) bool {
	return len(votes) == 0 || n.admitReply(now, to, Subject{Ballot: n.Promised, Slot: votes[0].Slot}, sizeOfVotes(votes), out)
}

// newPromisePart returns the next part of a phase 1 promise that is too large for one message. The
// part holds this acceptor's votes (accepted values), starting at the slot m.From. Votes in the
// promised ballot are omitted, because the candidate itself proposed those values.
func (n *Node) newPromisePart(m ContinuePrepare, maxBytes int) PromisePart {
	protocols.Assert(m.Ballot == n.Promised, "an acceptor continues only its latest promise")
	p := PromisePart{Ballot: m.Ballot, Disk: n.Incarnation.Disk, Chosen: n.Chosen, LostVotes: n.openLostVotes(), First: m.From}
	p.Accepted, p.Next = n.votesFrom(m.From, maxBytes, m.Ballot)
	return p
}

// handle answers a candidate that asks for the next part of a promise whose votes did not fit in
// one message. The reply is always a PromisePart, even if the remaining votes would fit in a
// Promise, because only a PromisePart says at which slot its votes begin.
func (m ContinuePrepare) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.tryPromise(now, from, m.Ballot, out) {
		n.sendPromisePart(now, from, m, out)
	}
}

// handle processes, at the candidate n, one part of a promise that is too large for one message. It
// merges the votes in that part with those already received, and requests the next part. The
// promise counts toward a quorum once its last part has arrived and no earlier part is missing.
func (m PromisePart) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	n.Grace.Observe(sizeOfVotes(m.Accepted))
	proposer := &n.Proposer
	if proposer.Stage < Preparing || m.Ballot != proposer.Ballot || proposer.Responders&bit(from) != 0 && proposer.Disks[from] == m.Disk ||
		n.stepDownIfBehind(m.Chosen, out) {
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
		proposer.recordPromiser(from, m.Disk, m.LostVotes)
		n.continueAttempt(now, out)
	case m.Next > partial.Next:
		// The attempt does not time out as long as parts keep arriving.
		partial.Next = m.Next
		proposer.Age = 0
		out.Send(n.Nodes[from], ContinuePrepare{Ballot: proposer.Ballot, From: m.Next})
	}
}

// requestNextPart retries the transfer of a promise that is too large for one message. It reports
// whether the acceptor n.Nodes[position] has sent only some parts of its promise. If so, it asks
// again for the next part.
func (n *Node) requestNextPart(position int, out *protocols.Effects) bool {
	proposer := &n.Proposer
	if proposer.PartialPromises == nil || proposer.PartialPromises[position].Next == 0 {
		return false
	}
	out.Send(n.Nodes[position], ContinuePrepare{Ballot: proposer.Ballot, From: max(proposer.PartialPromises[position].Next, n.Chosen+1)})
	return true
}
