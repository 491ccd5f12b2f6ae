package tcp

import (
	"sync"

	"quorumlab/protocols"
)

// letter is what the loop takes out of the mailbox: an event for the node, or something else
// to do.
type letter struct {
	event protocols.Event
	do    func() // nil: handle the event
}

// mailbox is where all goroutines of a driver leave work for the loop. It is bounded: a
// goroutine that brings a peer's messages waits until there is room, which stalls the
// peer's stream. Clients' requests are bounded by their number. The driver's own events (timers, disk
// marks, breaks) are few, and never wait.
type mailbox struct {
	mu      sync.Mutex
	room    sync.Cond
	letters []letter
	// bytes is the wire size of the peers' messages, limit its maximum.
	bytes, limit int
	closed       bool
	// wake has a token when the loop may have work.
	wake chan struct{}
}

func newMailbox(limit int) *mailbox {
	m := &mailbox{limit: limit, wake: make(chan struct{}, 1)}
	m.room.L = &m.mu
	return m
}

// deliver waits for room and then posts a peer's messages, of the given size in bytes. It
// reports false if the mailbox is closed.
func (m *mailbox) deliver(from protocols.NodeID, messages []protocols.Message, bytes int) bool {
	m.mu.Lock()
	for !m.closed && m.bytes > 0 && m.bytes+bytes > m.limit {
		m.room.Wait()
	}
	if m.closed {
		m.mu.Unlock()
		return false
	}
	m.bytes += bytes
	for _, message := range messages {
		m.letters = append(m.letters, letter{event: protocols.Received{From: from, Message: message}})
	}
	m.mu.Unlock()
	ring(m.wake)
	return true
}

// post leaves a letter without waiting. It reports false if the mailbox is closed.
func (m *mailbox) post(l letter) bool {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return false
	}
	m.letters = append(m.letters, l)
	m.mu.Unlock()
	ring(m.wake)
	return true
}

// ring leaves a token in a channel that has room for one, unless one is there.
func ring(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// take returns all letters, and makes room for new ones, which go into the memory
// of the letters given.
func (m *mailbox) take(used []letter) []letter {
	clear(used) // lets go of what was in them
	m.mu.Lock()
	taken := m.letters
	m.letters = used[:0]
	m.bytes = 0
	m.mu.Unlock()
	m.room.Broadcast()
	return taken
}

// depth returns how many letters wait.
func (m *mailbox) depth() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.letters)
}

// close admits nothing more, and drops what is left.
func (m *mailbox) close() {
	m.mu.Lock()
	m.closed, m.letters = true, nil
	m.mu.Unlock()
	m.room.Broadcast()
}
