package skeleton

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Messages and records are structs of exported plain data. They are shared, not copied: never
// change one after it was sent or persisted.

// Entry is a client's request: a record of the log, and the message by which a follower forwards it.
type Entry struct {
	Via     protocols.NodeID // the node that the client asked
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Origin implements protocols.ClientRequest: it tells the lab whose request this is.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// Append gives a follower the entries after an index, and says how many are committed.
type Append struct {
	After     uint64
	Entries   []Entry
	Committed uint64
}

// Ack tells the leader how many entries a follower has on its disk.
type Ack struct{ Durable uint64 }

// CheckDurable implements protocols.DurableClaim: the invariant force-order fails if an Ack is sent too early.
func (a Ack) CheckDurable(disk protocols.Disk) i18n.Message {
	return protocols.Unless(a.Durable < disk.NextIndex(), "entry %d is not on the disk", a.Durable)
}

// Answer takes a result back to the node that the client asked.
type Answer struct {
	Client  protocols.ClientID
	Request uint64
	Result  protocols.Result
}
