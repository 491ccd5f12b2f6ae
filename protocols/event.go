package protocols

import "time"

// Event is an input to a node: one of Recovered, Received, TimerFired, Requested, Persisted and
// Disconnected. A FileSystemNode also gets SyncFailed, and a protocol may ask for Receiving.
type Event interface{ isEvent() }

// Recovered is the first event after every start of a node, whether it is the first start or a
// restart after a crash.
type Recovered struct {
	// Disk is the data that survived on the node's disk. It is empty at the first start.
	Disk Disk
}

// Received is the event that delivers a message to a node. On a UDP-like link, messages may be
// duplicated, delayed and reordered. On a TCP-like link, the messages of one sender arrive in
// order, and none is lost unless a Disconnected event reports it. A node must ignore a message of a
// type that it does not know.
type Received struct {
	// From is the sender.
	From NodeID
	// Message is the message, which the node must not modify.
	Message Message
}

// Receiving reports that more bytes of a long message have arrived. Heartbeats wait behind such a message, so only
// this event tells a busy link from a silent peer. It comes at intervals, and only if the protocol
// sets Timeouts.CountsBytes. The message may still be lost, so safety must not depend on it. The model checker omits it.
type Receiving struct {
	// From is the sender.
	From NodeID
	// Elapsed is the time, at least, since the previous such event or message from that sender.
	Elapsed time.Duration
}

// UnknownMessage is a placeholder for a message that only a newer version of the protocol sends.
// The simulator delivers it to test that nodes ignore such messages.
type UnknownMessage struct{}

// IsAdvisory marks the message as irrelevant to safety, because nodes ignore it. The model checker
// may then explore fewer delivery orders for it.
func (UnknownMessage) IsAdvisory() {}

// TimerFired reports that a timer started by SetTimer has fired. The timer is then no longer set.
type TimerFired struct {
	// Timer identifies the timer.
	Timer Timer
}

// Requested passes a client's command to the node.
type Requested struct {
	// Client is the client that sends the request.
	Client ClientID
	// Request numbers the client's requests in increasing order. A repeated number is a retry of the
	// same command, which the client may already have sent to another node.
	Request uint64
	// Command is the command to execute.
	Command Command
}

// Persisted is the event that tells a node that a batch of disk writes which it asked for, and
// every earlier batch, is on stable storage.
type Persisted struct {
	// Mark is the sequence number that the node gave the batch of writes that is now durable
	// (Persist.Mark).
	Mark uint64
}

// SyncFailed tells a FileSystemNode that an fsync has failed. The node is stopped right after it has
// handled the event. Any other node is stopped without being told.
type SyncFailed struct {
	// Mark is the sequence number of the last batch of writes that the fsync covered (Persist.Mark).
	Mark uint64
	// Full is true if the disk is full, and false after an I/O error.
	Full bool
}

// Disconnected reports that the TCP-like connection to a peer broke. In each direction, the last
// messages sent may be lost. The next Send reconnects; if the peer is unreachable, that message is
// lost too and Disconnected is delivered again. UDP-like links never cause this event.
type Disconnected struct {
	// Peer is the node at the other end of the link.
	Peer NodeID
}

// isEvent marks Recovered as an input to a node.
func (Recovered) isEvent() {}

// isEvent marks Received as an input to a node.
func (Received) isEvent() {}

// isEvent marks Receiving as an input to a node.
func (Receiving) isEvent() {}

// isEvent marks TimerFired as an input to a node.
func (TimerFired) isEvent() {}

// isEvent marks Requested as an input to a node.
func (Requested) isEvent() {}

// isEvent marks Persisted as an input to a node.
func (Persisted) isEvent() {}

// isEvent marks SyncFailed as an input to a node.
func (SyncFailed) isEvent() {}

// isEvent marks Disconnected as an input to a node.
func (Disconnected) isEvent() {}

// Origin returns the client that sent the request, and the client's number for the request.
func (e Requested) Origin() (ClientID, uint64) { return e.Client, e.Request }

// ClientCommand returns the state machine command that the client requested.
func (e Requested) ClientCommand() Command { return e.Command }

// Reconfigure is the client command that changes the cluster's voting members. It is available if
// Protocol.SupportsReconfigure is true. The node replies with a nil result once the change is in
// effect.
type Reconfigure struct {
	// Members holds the new voters in increasing order.
	Members []NodeID
	// Disks holds, for each of Members, the serial number of the disk with which it votes
	// (Disk.Serial). The leader fills it in; clients leave it empty.
	Disks []uint64
	// Addresses is nil, or says for each of Members how to reach it, in a syntax that only the
	// program around the node reads. A member with an address need not be among Config.Nodes. One
	// with "" keeps the address that it has. It may be set only if Protocol.SupportsNewNodes is true.
	Addresses []string
	// Context is data of the client that is stored with the members, until a later change brings other
	// data. It may be set only if Protocol.SupportsNewNodes is true.
	Context string
}

// UnknownDisk in Reconfigure.Disks marks a member from which the leader has not heard yet. It gets its vote by a
// further change.
const UnknownDisk uint64 = 1<<64 - 3

// TransferLeadership is the command that makes the leader hand over to another member. Only the
// leader obeys it, and it is not written to the log. The leader replies with a nil result as soon
// as the transfer has begun.
type TransferLeadership struct {
	// To is the next leader. If it is 0, the leader chooses.
	To NodeID
}
