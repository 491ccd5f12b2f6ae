package tcp

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Stats holds the counters and queue sizes of a driver.
type Stats struct {
	// Steps counts the events that the consensus node has handled.
	Steps uint64
	// Accepted counts the incoming connections at the peer port.
	Accepted uint64
	// Rejected counts the incoming connections whose handshake failed.
	Rejected uint64
	// Mailbox is the number of events that wait for the event loop.
	Mailbox int
	// BacklogPauses counts how often the peers' messages had to wait for an fsync (Limits.MaxBacklogBytes).
	BacklogPauses uint64
	// Requests is the number of client requests in flight.
	Requests int
	// RequestBytes is the total size of the client commands in flight, as counted against
	// Limits.MaxRequestBytes.
	RequestBytes int
	// Peers holds the counters of each peer that has an address or is connected, in increasing order of ID.
	Peers []PeerStats
}

// PeerStats holds the counters of a driver's connection with one peer.
type PeerStats struct {
	// ID identifies the peer.
	ID protocols.NodeID
	// Connected is true if a connection is established now.
	Connected bool
	// Version is the protocol version of the latest connection, or 0 if there has been none.
	Version uint16
	// Connects counts the connections that were established.
	Connects uint64
	// Breaks counts the established connections that have ended.
	Breaks uint64
	// Sent counts the messages that were queued for the peer.
	Sent uint64
	// Received counts the messages that arrived from the peer.
	Received uint64
	// Lost counts the messages that were dropped for lack of a connection or of room in the queue.
	Lost uint64
	// BytesOut counts the bytes of the frames that were written.
	BytesOut uint64
	// BytesIn counts the bytes of the frames that were read.
	BytesIn uint64
	// Queued is the number of bytes that wait to be written.
	Queued int
}

// Stats returns the current counters of the node's event loop and its connections, such as the
// number of requests in flight. Any goroutine may call it.
func (d *Driver) Stats() Stats {
	s := Stats{Steps: d.steps.Load(), Accepted: d.acceptor.accepted.Load(), Rejected: d.acceptor.rejected.Load(), Mailbox: d.mailbox.size()}
	s.BacklogPauses = d.backlogPauses.Load()
	d.requestLimiter.mu.Lock()
	s.Requests, s.RequestBytes = d.requestLimiter.requests, d.requestLimiter.bytes
	d.requestLimiter.mu.Unlock()
	peers := d.currentPeers()
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		p := peers[id]
		p.mu.Lock()
		p.stats.ID, p.stats.Connected, p.stats.Queued = id, p.state == stateConnected, p.out.bytes
		if p.address != "" || p.stats.Connected {
			s.Peers = append(s.Peers, p.stats)
		}
		p.mu.Unlock()
	}
	return s
}
