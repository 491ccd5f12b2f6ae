package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/queue"
)

// Terms, votes and entries must be on disk before any node relies on them (section 3.8). Writes are
// asynchronous, so the node changes its memory at once and defers each message that depends on the
// disk until all earlier writes are done. The driver syncs many writes with one fsync (group
// commit).

// Storage tracks which of a node's writes have reached its disk.
type Storage struct {
	// IssuedMark is the sequence number of the last write that was started.
	IssuedMark uint64
	// DurableMark is the sequence number of the last write that has been fsynced.
	DurableMark uint64
	// Deferred lists, in order, the messages that wait for writes to be fsynced.
	Deferred []DeferredMessage
	// Acked has the term and the index of the highest successful AppendReply that has waited for the disk.
	Acked Position
	// Offset converts a log index to the number of the entry's record on disk: record number =
	// index + Offset. It becomes nonzero when a snapshot from a leader is installed.
	Offset int64
	// Damaged is true if the disk has damaged records, which lie beyond the log in memory.
	Damaged bool
	// DamagedEnd is the number after that of the last record on disk, as long as Damaged is true.
	DamagedEnd uint64
	// Salvaged holds entries with which a damaged log can be rebuilt: the intact ones beyond the
	// first damaged record, and those fetched from peers (recovery.go).
	Salvaged map[Position]Entry
	// Repair is emptied when a leader is known.
	Repair Repair
	// SentRepairs holds the last large reply that each peer was sent for its repair.
	SentRepairs map[protocols.NodeID]SentRepair
}

// DeferredMessage is a message that must not be sent before a write has been fsynced.
type DeferredMessage struct {
	// Mark is the sequence number of the disk write that the message waits for.
	Mark uint64
	// To is the receiver, which may be the sender itself.
	To protocols.NodeID
	// Message is the message to send.
	Message protocols.Message
}

// recordNumber returns the number of the record on disk that holds the entry at index.
func (s *Storage) recordNumber(index uint64) uint64 { return index + uint64(s.Offset) }

// persist starts the given disk writes as one batch. The batch gets the next sequence number, by
// which its completion is reported.
func (n *Node) persist(out *protocols.Effects, writes ...protocols.Write) {
	n.Storage.IssuedMark++
	out.Persist(n.Storage.IssuedMark, writes...)
}

// saveMeta starts writing n.Meta, which holds the node's current term and vote, to disk.
func (n *Node) saveMeta(out *protocols.Effects) { n.persist(out, protocols.SetMeta{Meta: n.Meta}) }

// sendWhenDurable sends message to receiver once all writes started so far are fsynced. receiver
// may be this node, but only if a write is still in flight.
func (n *Node) sendWhenDurable(receiver protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if s := &n.Storage; s.DurableMark < s.IssuedMark {
		s.Deferred = append(s.Deferred, DeferredMessage{Mark: s.IssuedMark, To: receiver, Message: message})
	} else {
		out.Send(receiver, message)
	}
}

// onPersisted records that all disk writes up to sequence number mark are fsynced, and sends the
// messages that waited for them.
func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	s := &n.Storage
	s.DurableMark = mark
	n.DiskHealth.OnPersisted(out)
	if n.Leader == 0 && len(s.Deferred) > 0 { // The node's own fsync does not count against an election.
		n.resetElectionTimer(out)
	}
	for len(s.Deferred) > 0 && s.Deferred[0].Mark <= mark {
		held := s.Deferred[0]
		s.Deferred = queue.DropFirst(s.Deferred)
		if reply, ok := held.Message.(AppendReply); ok && reply.Rejected == 0 {
			s.Acked = maxPosition(s.Acked, Position{reply.Term, reply.Match.Index})
		}
		if held.To == n.Self.Node {
			n.receive(now, held.To, held.Message, out)
		} else {
			out.Send(held.To, held.Message)
		}
	}
}
