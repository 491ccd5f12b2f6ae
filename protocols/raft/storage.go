package raft

import (
	"time"

	"quorumlab/protocols"
)

// Terms, votes and entries must be on disk before anybody relies on them (section 3.8).
// Writes are asynchronous, so the node changes its memory at once and holds back each
// message that depends on the disk until all earlier writes are done. The driver forces many
// writes together (group commit).

// Storage is the state of the node's writes.
type Storage struct {
	// Issued is the mark of the last write, Durable that of the last one on stable storage.
	Issued, Durable uint64
	Held            []Held
	// Offset is the number of an entry's record on disk minus its index. They differ once a
	// snapshot has been installed.
	Offset int64
	// Torn: the disk has damaged records, which lie beyond the log in memory. Salvaged holds
	// the readable entries among them, and those fetched from peers (recovery.go).
	Torn     bool
	Salvaged map[Position]Entry
}

// Held is a message that waits for the write with a mark.
type Held struct {
	Mark    uint64
	To      protocols.NodeID
	Message protocols.Message
}

// record returns the number of the record on disk for an index.
func (s *Storage) record(index uint64) uint64 { return index + uint64(s.Offset) }

func (n *Node) persist(out *protocols.Effects, writes ...protocols.Write) {
	n.Storage.Issued++
	out.Persist(n.Storage.Issued, writes...)
}

func (n *Node) saveMeta(out *protocols.Effects) { n.persist(out, protocols.SetMeta{Meta: n.Meta}) }

// sendWhenDurable sends a message once everything written so far is on stable storage. Right
// after a write, the receiver may be the node itself.
func (n *Node) sendWhenDurable(to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if s := &n.Storage; s.Durable < s.Issued {
		s.Held = append(s.Held, Held{Mark: s.Issued, To: to, Message: message})
	} else {
		out.Send(to, message)
	}
}

func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	s := &n.Storage
	s.Durable = mark
	n.DiskHealth.OnPersisted(out)
	for len(s.Held) > 0 && s.Held[0].Mark <= mark {
		held := s.Held[0]
		s.Held = s.Held[1:]
		if held.To == n.Self.Node {
			n.receive(now, held.To, held.Message, out)
		} else {
			out.Send(held.To, held.Message)
		}
	}
}
