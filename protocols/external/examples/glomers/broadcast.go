package main

import "time"

// broadcast solves the challenges 3a to 3e. It ignores the suggested topology, as the challenges
// allow, and uses a star whose hub is the first node. A message then needs two hops. The hub sends
// batches, which keeps the number of messages low.
//
// With 25 nodes and 100 ms of latency, a message reaches all nodes within 100 + 150 + 100 ms. That
// meets the limits of both 3d (30 messages per operation, a median of 400 ms, a maximum of 600 ms)
// and 3e (20 messages, 1 s, 2 s).
type broadcast struct {
	*node
	// messages holds the known messages in the order of their arrival, and known is the same set.
	messages []int
	known    map[int]bool
	// outboxes has an element for each neighbour in the star.
	outboxes []*outbox[int]
	// delay is how long the node collects messages for a batch.
	delay time.Duration
}

func newBroadcast(n *node) *broadcast {
	b := &broadcast{node: n, messages: []int{}, known: map[int]bool{}}
	neighbours := n.all[:1]
	if n.id == n.all[0] {
		neighbours, b.delay = n.peers(), 150*time.Millisecond
		switch n.bug {
		case slowGossip:
			b.delay = time.Second
		case noBatches:
			b.delay = 0
		}
	}
	for _, name := range neighbours {
		b.outboxes = append(b.outboxes, &outbox[int]{node: n, dest: name, request: b.gossip})
	}
	return b
}

// gossip returns the request that carries a batch to a neighbour.
func (b *broadcast) gossip(batch []int) fields {
	if b.bug == shortBatch && len(batch) > 1 {
		batch = batch[:len(batch)-1]
	}
	return fields{"type": "gossip", "messages": batch}
}

// onMessages stores the message of a client or the batch of a neighbour, and passes on what is new.
func (b *broadcast) onMessages(m *message) {
	received := m.Body.Messages
	if m.Body.Type == "broadcast" {
		received = []int{m.Body.Message}
	}
	before := len(b.messages)
	for _, value := range received {
		if !b.known[value] {
			b.known[value], b.messages = true, append(b.messages, value)
		}
	}
	for _, o := range b.outboxes {
		if o.dest != m.Src && len(b.messages) > before {
			o.add(b.delay, b.messages[before:]...)
		}
	}
	b.reply(m, fields{})
}

func (b *broadcast) onRead(m *message) {
	messages := b.messages
	if b.bug == shortRead {
		messages = messages[max(0, len(messages)-64):]
	}
	b.reply(m, fields{"messages": messages})
}
