package tcp

import (
	"math"
	"sync"
	"time"

	"quorumlab/protocols"
)

// A client can speak a protocol's own messages: its connection is then a stream link to a
// peer whose id belongs to no server. Other code (see tcp/zookeeper) reads and writes its
// bytes.

// Client is where messages for a peer go. The loop calls its methods, which must not wait.
type Client interface {
	// Send takes a message. It reports whether Ring is to be called once the steps at hand
	// are done.
	Send(message protocols.Message) bool
	// Ring says that what was sent can be passed on together.
	Ring()
}

// Priority is the queue in which a client's message waits for the loop.
type Priority uint8

// The priorities, from the highest to the lowest.
const (
	// Urgent is for pings and other cheap messages on which a session depends.
	Urgent Priority = iota
	// Normal is for requests that take microseconds.
	Normal
	// Bulk is for requests that may take milliseconds, or much memory.
	Bulk
)

// Admission decides when the node gets the messages of one client. The loop calls its methods, which
// must not wait, for each message in the order of delivery.
type Admission interface {
	// Priority returns the priority of the client's next message. It may read the node, but must not
	// change it.
	Priority(node protocols.Node, message protocols.Message) Priority
	// Admit reports whether the node gets the next message now. If not, that message and all later
	// ones wait until Link.Resume is called.
	Admit(Priority) bool
}

// Link is a client's connection with the node.
type Link struct {
	driver    *Driver
	id        protocols.NodeID
	admission Admission

	// The scheduler's mutex guards the next four fields.

	// inbox holds the messages that were delivered and that the loop has not collected yet.
	inbox []protocols.Message
	// scheduled is true while the link is in one of the scheduler's lists, or has its turn.
	scheduled bool
	// changed is true if Deliver, Resume or Close was called since the loop last collected the link.
	changed bool
	// closed is true once Close was called.
	closed bool

	// Only the loop uses the remaining fields.

	// messages[next:] are the collected messages that the node has yet to get.
	messages []protocols.Message
	next     int
	// priority is that of messages[next].
	priority Priority
	// closing is true if the link was closed when it was collected, so no message follows.
	closing bool
	// disconnected is true once the node knows that the client is gone.
	disconnected bool
}

// clients are the connected clients, by the ids they hold while connected.
type clients struct {
	mu  sync.Mutex
	all map[protocols.NodeID]Client
	// last is the id assigned last, least the lowest ever assigned: ids count down from
	// 65535, then wrap around.
	last, least protocols.NodeID
}

// Connect makes a client a peer of the node until the Link is closed. The error is ErrBusy
// if all ids are in use.
func (d *Driver) Connect(client Client, admission Admission) (*Link, error) {
	c := &d.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.all)+len(d.peers)+1 >= math.MaxUint16 {
		return nil, ErrBusy
	}
	for c.last--; c.last == 0 || c.last == d.config.Self || d.peers[c.last] != nil || c.all[c.last] != nil; {
		c.last--
	}
	c.all[c.last] = client
	c.least = min(c.least, c.last)
	return &Link{driver: d, id: c.last, admission: admission}, nil
}

// Deliver queues the client's messages for the node. It never waits: the caller bounds the queue by
// counting what Admission.Admit has let through.
func (l *Link) Deliver(messages []protocols.Message) {
	l.driver.scheduler.wake(l, messages, false)
}

// Resume has the loop try again to admit the client's next message. Any goroutine may call it.
func (l *Link) Resume() { l.driver.scheduler.wake(l, nil, false) }

// DeliverAhead gives the node a message ahead of all that wait, and without admission. The message
// must be cheap and need no answer. It is dropped if the client is gone by then.
func (l *Link) DeliverAhead(message protocols.Message) {
	l.driver.mailbox.post(letter{do: func() {
		if !l.disconnected {
			l.driver.step(protocols.Received{From: l.id, Message: message})
		}
	}})
}

// Charge counts work that another goroutine will do for the client, such as writing a large answer,
// as time that the loop has spent on it. So the loop cannot start such work faster than it gets done.
// Only the loop may call it, that is, a method of Client or of Admission.
func (l *Link) Charge(work time.Duration) { l.driver.scheduler.charged += work }

// Close tells the node that the client is gone, after the messages that are still admitted without
// a wait. Only then may another client get its id.
func (l *Link) Close() { l.driver.scheduler.wake(l, nil, true) }

// disconnect ends a closed link.
func (d *Driver) disconnect(l *Link) {
	l.messages, l.disconnected = nil, true
	d.step(protocols.Disconnected{Peer: l.id})
	d.clients.mu.Lock()
	delete(d.clients.all, l.id)
	d.clients.mu.Unlock()
}

// get returns a client; gone reports that one with this id used to exist.
func (c *clients) get(id protocols.NodeID) (client Client, gone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	client = c.all[id]
	return client, client == nil && id >= c.least
}
