package tcp

import (
	"math"
	"sync"
	"time"

	"quorumlab/protocols"
)

// A client may speak the protocol's own messages. To the node, its connection is then a stream link
// to a peer with an ID above protocols.MaxNodeID. Another package, such as zkport, reads and writes
// its bytes.

// Client receives the messages that the node sends to one client or peer. The event loop calls its
// methods, which must not block.
type Client interface {
	// Send queues a message for the client. It reports whether Flush must be called once the node
	// has handled its current batch of events.
	Send(message protocols.Message) bool
	// Flush tells the client that the queued messages can now be written together.
	Flush()
}

// Priority says how soon the driver's event loop handles a client's message. Each priority has its
// own queue.
type Priority uint8

// The priorities of clients' messages, from the highest to the lowest.
const (
	// Urgent is the priority of pings and other cheap messages on which a client's session depends.
	Urgent Priority = iota
	// Normal is the priority of client requests that take microseconds.
	Normal
	// Bulk is the priority of client requests that may take milliseconds, or much memory.
	Bulk
)

// Admission is the flow control for one client: it decides when the consensus node gets that
// client's messages. The event loop calls its methods, which must not block, for each message in
// the order of delivery.
type Admission interface {
	// Priority returns the priority of the client's next message. It may read the node, but must not
	// change it.
	Priority(node protocols.Node, message protocols.Message) Priority
	// Admit reports whether the node gets the next message now. If not, that message and all later
	// ones wait until Link.Resume is called.
	Admit(priority Priority) bool
}

// Link is the connection of one client with the node. The client's messages wait in it until the
// event loop passes them to the node. Driver.Connect creates it.
type Link struct {
	driver    *Driver
	id        protocols.NodeID
	admission Admission

	// The scheduler's mutex guards the next four fields.

	// inbox holds the client's messages that the event loop has not fetched yet.
	inbox []protocols.Message
	// scheduled is true while this Link is in the event loop's queue of clients to serve, or is
	// being served.
	scheduled bool
	// changed is true if there is news for the event loop since it last fetched this client's
	// messages: the client has sent more, is no longer held back by flow control, or has
	// disconnected.
	changed bool
	// closed is true once the client has disconnected (Close was called).
	closed bool

	// Only the loop uses the remaining fields.

	// messages[next:] are the messages that the event loop has fetched from inbox and has yet to
	// pass to the node.
	messages []protocols.Message
	next     int
	// priority is the priority of the next message that the node will get from this client.
	priority Priority
	// prioritizedIn is the scheduler's round in which that priority was found.
	prioritizedIn uint64
	// isInBulkQueue is true while the link waits for its turn in the queue for Bulk messages.
	isInBulkQueue bool
	// closing is true if the link was already closed when the event loop last fetched its messages,
	// so no further message follows.
	closing bool
	// disconnected is true once the node knows that the client is gone.
	disconnected bool
}

// clientTable holds the connected clients. Each has a temporary node ID, by which the consensus
// node addresses it like a peer.
type clientTable struct {
	mu  sync.Mutex
	all map[protocols.NodeID]Client
	// lastID is the node ID that was last assigned to a client. These IDs count down from 65535,
	// and start there again when they reach the highest ID that a server may have.
	lastID protocols.NodeID
}

// Connect registers client under a temporary node ID, so that the consensus node can exchange
// messages with it until the returned Link is closed. The argument `admission` provides flow
// control: it decides when the node gets each of the client's messages. Connect returns ErrBusy if
// all client IDs are in use.
func (d *Driver) Connect(client Client, admission Admission) (*Link, error) {
	c := &d.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.all) >= int(math.MaxUint16-protocols.MaxNodeID) {
		return nil, ErrBusy
	}
	for c.lastID--; c.lastID <= protocols.MaxNodeID || c.all[c.lastID] != nil; {
		c.lastID--
	}
	c.all[c.lastID] = client
	return &Link{driver: d, id: c.lastID, admission: admission}, nil
}

// Deliver queues a client's messages for the node's event loop. It never blocks and the queue has
// no limit, so the caller must limit how many messages are waiting. A message has left the queue
// once the event loop has accepted it in a call of Admission.Admit.
func (l *Link) Deliver(messages []protocols.Message) {
	l.driver.scheduler.wake(l, messages, false)
}

// Resume tells the event loop to retry this client's next message, which admission control
// (Admission.Admit) has held back. The event loop then calls Admit again. Resume is safe to call
// from any goroutine.
func (l *Link) Resume() { l.driver.scheduler.wake(l, nil, false) }

// DeliverAhead gives the node a message before the client's queued messages, bypassing the client's
// flow control. The message must be cheap and need no answer. It is dropped if the client has
// disconnected by then.
func (l *Link) DeliverAhead(message protocols.Message) {
	l.driver.mailbox.post(mailboxEntry{do: func() {
		if !l.disconnected {
			l.driver.step(protocols.Received{From: l.id, Message: message})
		}
	}})
}

// Charge tells the event loop that another goroutine will spend the given amount of time on this
// client, for example to write a large response. The event loop's scheduler counts that time as its
// own, and so does not start such tasks faster than they finish. Charge may be called only from a
// method of Client or Admission.
func (l *Link) Charge(work time.Duration) { l.driver.scheduler.charged += work }

// Close tells the node that the client has disconnected. Before that, the node gets the client's
// queued messages; if flow control holds one back, that one and the rest are dropped. The client's
// ID can be reused once the node has handled the disconnection.
func (l *Link) Close() { l.driver.scheduler.wake(l, nil, true) }

// disconnectClient tells the consensus node that a client has disconnected, and frees the client's
// ID for reuse.
func (d *Driver) disconnectClient(l *Link) {
	l.messages, l.disconnected = nil, true
	l.admission = nil // The Bulk queue may refer to the link for a long time yet.
	d.step(protocols.Disconnected{Peer: l.id})
	d.clients.mu.Lock()
	delete(d.clients.all, l.id)
	d.clients.mu.Unlock()
}

// get returns the connected client with the given ID, or nil.
func (c *clientTable) get(id protocols.NodeID) Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.all[id]
}
