package paxos

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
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
	// Next is the first slot whose votes have not arrived.
	Next uint64
}

// sizeOfVotes returns the approximate size of a message with the given votes.
func sizeOfVotes(votes []Vote) (bytes int) {
	for i := range votes {
		bytes += catchup.SizeOf(votes[i].Value)
	}
	return bytes
}

// admitPromise is admitReply for a promise with the given votes. The request does not identify the reply,
// because its first slot rises while the candidate catches up.
func (n *Node) admitPromise(now time.Duration, to int, votes []Vote, out *protocols.Effects) bool {
	return len(votes) == 0 || n.admitReply(now, to, Subject{Ballot: n.Promised, Slot: votes[0].Slot}, sizeOfVotes(votes), out)
}

// followsGap reports whether an earlier part of the promise m of n.Nodes[from] is missing. It forgets the parts of another disk.
func (n *Node) followsGap(from int, m *Promise) bool {
	parts, id := n.Proposer.PartialPromises, n.Nodes[from]
	if parts[id].Disk != m.Disk {
		delete(parts, id)
	}
	return m.First > max(parts[id].Next, n.Chosen+1)
}

// requestNextPart asks n.Nodes[from] for the votes that did not fit in m, unless m is a duplicate.
func (n *Node) requestNextPart(from int, m *Promise, out *protocols.Effects) {
	proposer, id := &n.Proposer, n.Nodes[from]
	isComplete := proposer.Responders&bit(from) != 0 && proposer.Disks[from] == m.Disk
	if isComplete || m.Next <= proposer.PartialPromises[id].Next {
		return
	}
	if proposer.PartialPromises == nil {
		proposer.PartialPromises = map[protocols.NodeID]PartialPromise{}
	}
	proposer.PartialPromises[id] = PartialPromise{Disk: m.Disk, Next: m.Next}
	proposer.Age = 0 // The attempt does not time out as long as parts keep arriving.
	out.Send(id, Prepare{Ballot: proposer.Ballot, From: m.Next})
}
