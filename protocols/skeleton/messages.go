package skeleton

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Messages and records are structs of exported plain data. They are shared, not copied: never
// change one after it was sent or persisted.

// Entry is a client's request. It is both a record of the log and the message with which a follower
// forwards the request.
type Entry struct {
	// Via is the node that the client contacted, and that must send the reply.
	Via protocols.NodeID
	// Client is the client that sent the request.
	Client protocols.ClientID
	// Request is the client's sequence number for the request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
}

// Origin returns the client and the number of its request, so that the checkers can match the entry
// with the clients' history. It implements protocols.ClientRequest.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// Append replicates entries from the leader to a follower.
type Append struct {
	// After is the index of the entry that precedes Entries.
	After uint64
	// Entries holds consecutive entries of the leader's log.
	Entries []Entry
	// Committed is the leader's commit index.
	Committed uint64
}

// Ack acknowledges entries to the leader.
type Ack struct {
	// Durable is the number of entries on the follower's disk.
	Durable uint64
}

// CheckDurable verifies that the entries which this Ack acknowledges are really on the sender's
// disk. It returns an empty message if they are, and otherwise says which is missing. The checker
// calls it whenever an Ack is sent.
func (a Ack) CheckDurable(disk protocols.Disk) i18n.Message {
	if a.Durable >= disk.NextIndex() {
		return i18n.Plain(fmt.Sprintf("entry %d is not on the disk", a.Durable))
	}
	return i18n.Message{}
}

// Answer carries a result from the leader to the node that the client contacted.
type Answer struct {
	// Client is the client to reply to.
	Client protocols.ClientID
	// Request is the number of the client's request.
	Request uint64
	// Result is the state machine's result.
	Result protocols.Result
}
