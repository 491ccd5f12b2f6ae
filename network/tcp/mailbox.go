package tcp

import (
	"context"
	"sync"

	"quorumlab/protocols"
)

// mailboxEntry is one piece of work for the event loop: an event for the node, or a function to
// call.
type mailboxEntry struct {
	event protocols.Event
	// do, if not nil, is a function that the event loop calls instead of passing an event to the
	// node.
	do func()
	// frameBytes is the memory of a frame's messages in the entry of the last one, and otherwise 0.
	frameBytes int
}

// mailbox is the queue through which all goroutines of a driver pass work to the event loop. A
// goroutine that delivers a peer's messages waits until there is room, which stalls that peer's
// connection. Client requests are limited by their number instead. The driver's own events, such as
// completed fsyncs and disconnections, are few and never wait.
type mailbox struct {
	mu sync.Mutex
	// hasRoom is signaled when the mailbox has been emptied, resumed or closed, and when a waiting stream ends.
	hasRoom sync.Cond
	entries []mailboxEntry
	// bytes is the memory of the queued messages of peers, and maxBytes is its limit.
	bytes, maxBytes int
	// isPaused is true while the mailbox takes no messages of peers.
	isPaused bool
	closed   bool
	// wake holds a token when the event loop may have work.
	wake chan struct{}
}

// newMailbox returns an empty work queue for the event loop, in which up to maxBytes of peers'
// messages may wait.
func newMailbox(maxBytes int) *mailbox {
	m := &mailbox{maxBytes: maxBytes, wake: make(chan struct{}, 1)}
	m.hasRoom.L = &m.mu
	return m
}

// deliver queues one or more messages from a peer (sender) for the event loop, and waits first while the
// queue is full or paused. size is their memory in bytes. deliver reports false if the queue is closed,
// or if ctx has ended while it is paused, which may last.
func (m *mailbox) deliver(ctx context.Context, sender protocols.NodeID, messages []protocols.Message, size int) bool {
	m.mu.Lock()
	if m.isFull(size) {
		defer context.AfterFunc(ctx, m.wakeSenders)()
	}
	for m.isFull(size) && !m.closed && (!m.isPaused || ctx.Err() == nil) {
		m.hasRoom.Wait()
	}
	if m.closed || m.isFull(size) {
		m.mu.Unlock()
		return false
	}
	m.bytes += size
	for _, message := range messages {
		m.entries = append(m.entries, mailboxEntry{event: protocols.Received{From: sender, Message: message}})
	}
	m.entries[len(m.entries)-1].frameBytes = size
	m.mu.Unlock()
	Notify(m.wake)
	return true
}

// isFull reports whether messages of the given size must wait. The caller holds m.mu.
func (m *mailbox) isFull(size int) bool {
	return m.isPaused || m.bytes > 0 && m.bytes+size > m.maxBytes
}

// wakeSenders makes all goroutines that wait in deliver look again.
func (m *mailbox) wakeSenders() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasRoom.Broadcast()
}

// setPaused stops or resumes the delivery of peers' messages.
func (m *mailbox) setPaused(isPaused bool) {
	m.mu.Lock()
	m.isPaused = isPaused
	m.mu.Unlock()
	m.hasRoom.Broadcast()
}

// post queues one piece of work for the event loop, without waiting for room. It reports false if
// the queue is closed.
func (m *mailbox) post(entry mailboxEntry) bool {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return false
	}
	m.entries = append(m.entries, entry)
	m.mu.Unlock()
	Notify(m.wake)
	return true
}

// take removes and returns all work that is queued for the event loop. It reuses the memory of
// previous, the slice that the last call returned.
func (m *mailbox) take(previous []mailboxEntry) []mailboxEntry {
	clear(previous) // This lets the garbage collector free the old events.
	m.mu.Lock()
	taken := m.entries
	m.entries = previous[:0]
	m.bytes = 0
	m.mu.Unlock()
	m.hasRoom.Broadcast()
	return taken
}

// size returns the number of entries, such as peers' messages, that wait in this queue for the
// node's event loop.
func (m *mailbox) size() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.entries)
}

// close drops all entries and makes the mailbox reject new ones.
func (m *mailbox) close() {
	m.mu.Lock()
	m.closed, m.entries = true, nil
	m.mu.Unlock()
	m.hasRoom.Broadcast()
}
