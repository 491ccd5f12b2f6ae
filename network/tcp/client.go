package tcp

import (
	"math"
	"sync"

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

// Link is a client's connection with the node.
type Link struct {
	driver *Driver
	id     protocols.NodeID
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
func (d *Driver) Connect(client Client) (*Link, error) {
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
	return &Link{d, c.last}, nil
}

// Deliver gives the node the client's messages, whose size is bytes. It waits until the
// mailbox has room, and reports false if the driver has stopped.
func (l *Link) Deliver(messages []protocols.Message, bytes int) bool {
	return l.driver.mailbox.deliver(l.id, messages, bytes)
}

// Close tells the node that the client is gone. Only then may another client get its id.
func (l *Link) Close() {
	d := l.driver
	d.mailbox.post(letter{do: func() {
		d.step(protocols.Disconnected{Peer: l.id})
		d.clients.mu.Lock()
		delete(d.clients.all, l.id)
		d.clients.mu.Unlock()
	}})
}

// get returns a client; gone reports that one with this id used to exist.
func (c *clients) get(id protocols.NodeID) (client Client, gone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	client = c.all[id]
	return client, client == nil && id >= c.least
}
