package protocols

// Event is what can happen to a node: one of Recovered, Received, TimerFired,
// Requested, Persisted and Disconnected.
type Event interface{ isEvent() }

// Recovered is the first event after every start of a node. First boot and restart are
// the same path: the node gets what its disk kept, which at first boot is nothing.
type Recovered struct{ Disk Disk }

// Received delivers a message. On a datagram link it may be a duplicate, late
// or out of order; on a stream link messages of one sender arrive in the order
// sent, without a gap between two Disconnected events. A node ignores a message of a type
// that it does not expect.
type Received struct {
	From    NodeID
	Message Message
}

// UnknownMessage is a Message that stands for any that only a newer version of a protocol sends.
type UnknownMessage struct{}

// IsAdvisory implements Advisory: nodes ignore the message.
func (UnknownMessage) IsAdvisory() {}

// TimerFired reports that a timer set with SetTimer has fired. It is then no longer set.
type TimerFired struct{ Timer Timer }

// Requested passes a client's command to the node. The request numbers of a client
// increase; a repeated number is a retry of the same command, perhaps after another node
// was asked.
type Requested struct {
	Client  ClientID
	Request uint64
	Command Command
}

// Persisted reports that everything up to and including the Persist effect
// with this mark is on stable storage.
type Persisted struct{ Mark uint64 }

// Disconnected reports that the stream link with a peer broke: in each direction, a
// suffix of what had not yet arrived is lost. A later Send opens a new link by itself; if
// the peer cannot be reached, that message is lost as well and Disconnected comes again.
// It never happens on datagram links.
type Disconnected struct{ Peer NodeID }

func (Recovered) isEvent()    {}
func (Received) isEvent()     {}
func (TimerFired) isEvent()   {}
func (Requested) isEvent()    {}
func (Persisted) isEvent()    {}
func (Disconnected) isEvent() {}

// Reconfigure is the command that changes the members of a protocol that supports it:
// Members, in increasing order, are the new voters. The result is like that of the state
// machine's commands: none, once the change is in force.
type Reconfigure struct {
	Members []NodeID
	// Disks are the serials of the disks with which they vote (Disk.Serial), in the order
	// of Members. The deciding node fills them in; clients leave them out.
	Disks []uint64
}

// TransferLeadership is the command with which a leader hands over to another member: To
// or, if that is 0, one of its choice. Only the leader obeys it, and it never enters the
// log. The result, nil, comes when the handover has begun.
type TransferLeadership struct{ To NodeID }

// Sized is a command that estimates its size in bytes, for code that limits the size of
// batches. Any other counts as small.
type Sized interface{ Size() int }

// Origin implements Originated.
func (e Requested) Origin() (ClientID, uint64) { return e.Client, e.Request }

// ClientCommand implements Carrier.
func (e Requested) ClientCommand() Command { return e.Command }
