package sim

import (
	"cmp"
	"time"

	"quorumlab/protocols"
)

// Client is a simulated client session. It has at most one operation in flight.
type Client struct {
	// ID identifies the client.
	ID protocols.ClientID
	// Name is the client's name in the scenario.
	Name string
	// SameAs, if not 0, is the client that this one is after a move to another node. Both are one session.
	SameAs protocols.ClientID
	// Side names the group of clients, such as those on one side of a partition, under which this
	// client's availability is reported.
	Side string
	// Place is the node at whose location the client runs. A partition between that node and another
	// also separates the client from the other node. If Place is 0, no partition affects the client.
	Place protocols.NodeID
	// Contacts holds the nodes that the client tries, in order.
	Contacts []protocols.NodeID
	// Pool, if not 0, is the client whose Preferred this one shares. It may be its own ID.
	Pool protocols.ClientID
	// Preferred is the node at which the clients of this one's pool begin, or 0 for the first of their Contacts.
	Preferred protocols.NodeID
	// First is the index in Contacts at which the operation in flight has begun.
	First int
	// RetriesOnlyRefusals is true if the client gives up once an attempt may have been executed.
	RetriesOnlyRefusals bool
	// Timeout is how long the client waits for a reply from each node that it tries.
	Timeout time.Duration
	// TimeLimit, if positive, makes the client skip the operations that were due before it, but have
	// not started by then.
	TimeLimit time.Duration
	// IsFinalReader is true if the client reads what the nodes have kept. It makes up to Rounds rounds through its contacts
	// for each read, at most one in each Timeout. After a read that has failed it starts no other.
	IsFinalReader bool
	// Rounds is that number of rounds.
	Rounds int
	// Script holds the client's operations.
	Script []Operation
	// Next is the index in Script of the next operation to start.
	Next int
	// Open is true while Script[Next-1] is in flight.
	Open bool
	// Attempt counts the nodes that have been tried for the operation in flight.
	Attempt int
	// Call is the ID of the client's latest request to a node. Every retry has a new ID.
	Call uint64
	// Unknown is true if an earlier attempt of the operation in flight may have been executed.
	Unknown bool
}

// Operation is one entry in the list of operations that a simulated client performs: a command and
// the time at which to send it.
type Operation struct {
	// Number counts the operations of all clients in the run, from 1.
	Number int
	// At is the simulated time at which the operation is due. It starts later if the client's previous
	// operation is still in flight.
	At time.Duration
	// Command is the command to send.
	Command protocols.Command
}

// IsAdminCommand reports whether a request is an administrator's command to the cluster, such as a
// membership change, rather than an ordinary client operation.
func IsAdminCommand(command protocols.Command) bool {
	switch command.(type) {
	case protocols.Reconfigure, protocols.TransferLeadership:
		return true
	}
	return false
}

// Call is one attempt of a client's operation: a request to one node, and its reply.
type Call struct {
	// ID identifies the call in the run.
	ID uint64
	// Client is the caller.
	Client protocols.ClientID
	// Request is the client's sequence number of the operation. Retries have the same number.
	Request uint64
	// Node is the node that is called.
	Node protocols.NodeID
	// Command is the command of the request.
	Command protocols.Command
	// Waiting is true once the node has received the request. It stays true after the node replies.
	Waiting bool
	// Answered is true while the reply is in flight.
	Answered bool
	// Broken is true if the connection broke, so that the client cannot know whether the node executed
	// the request.
	Broken bool
	// Result is the result in the reply.
	Result protocols.Result
	// Refusal is the reason why the request did not succeed: the node's own reason, or Crashed if
	// the node is down. It is "" after a success.
	Refusal string
}

// Outcome is the result of an operation as its client sees it, in Jepsen's terms.
type Outcome string

// These are the outcomes of an operation as its client sees them. The names are Jepsen's.
const (
	// OK means that the operation took effect.
	OK Outcome = "ok"
	// Fail means that the operation certainly did not take effect.
	Fail Outcome = "fail"
	// Info means that the operation may or may not take effect.
	Info Outcome = "info"
)

// These are the reasons why a client's request can fail without the protocol refusing it: the node
// has crashed, or no reply came in time.
const (
	Crashed  = "crashed"
	TimedOut = "timeout"
)

// ClientStep records what a simulated client did in one step of the simulation: it began an
// operation, learned its outcome or, if neither Invoked nor Returned is true, retried it at another
// node.
type ClientStep struct {
	// Client is the client, or 0 if no client took part in the step.
	Client protocols.ClientID
	// Operation identifies the client's operation among those of all clients, counted from 1.
	Operation int
	// Node is the node that the client contacted last.
	Node protocols.NodeID
	// Invoked is true if the operation began in this step.
	Invoked bool
	// Returned is true if the operation ended in this step.
	Returned bool
	// Command is the command of the operation.
	Command protocols.Command
	// Outcome is set if Returned is true.
	Outcome Outcome
	// Result is the result if Outcome is OK.
	Result protocols.Result
	// Reason says why the last attempt failed. It is set if Outcome is Fail, or Info (Jepsen's word
	// for an unknown outcome).
	Reason string
}

// Session returns the client under whose ID and name histories record the operations of c.
func (c *Client) Session() protocols.ClientID { return cmp.Or(c.SameAs, c.ID) }

// skipOverdue skips the operations that the client may no longer start at the given time.
func (c *Client) skipOverdue(now time.Duration) {
	for now > c.TimeLimit && c.Next < len(c.Script) && c.Script[c.Next].At < c.TimeLimit {
		c.Next++
	}
}

// hasRoundsLeft reports whether a final reader may try its current read again.
func (c *Client) hasRoundsLeft() bool { return c.Attempt < c.Rounds*len(c.Contacts) }
