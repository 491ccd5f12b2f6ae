package tcp

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Stats is what a driver has done so far, and what is queued.
type Stats struct {
	// Steps counts the steps of the node. Accepted counts the connections that
	// came in, Rejected those of them that were turned away.
	Steps, Accepted, Rejected uint64
	// Mailbox is how many events wait for the loop, Requests how many requests
	// of clients are under way, RequestBytes how many bytes of their commands count.
	Mailbox, Requests, RequestBytes int
	// Peers are in increasing order.
	Peers []PeerStats
}

// PeerStats are the figures of one peer.
type PeerStats struct {
	ID protocols.NodeID
	// Connected reports whether there is a connection now; Connects and Breaks count how
	// often one was established, and how often it broke.
	Connected        bool
	Connects, Breaks uint64
	// Sent and Received count messages, Lost those that could not be sent for lack of a
	// connection or of room.
	Sent, Received, Lost uint64
	BytesOut, BytesIn    uint64
	// Queued is how many bytes wait for a connection, or for the peer.
	Queued int
}

// Stats may be called by anybody at any time.
func (d *Driver) Stats() Stats {
	s := Stats{Steps: d.steps.Load(), Accepted: d.reception.accepted.Load(), Rejected: d.reception.rejected.Load(), Mailbox: d.mailbox.depth()}
	d.burden.mu.Lock()
	s.Requests, s.RequestBytes = d.burden.requests, d.burden.bytes
	d.burden.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(d.peers)) {
		p := d.peers[id]
		p.mu.Lock()
		p.stats.ID, p.stats.Connected, p.stats.Queued = id, p.phase == connected, p.out.bytes
		s.Peers = append(s.Peers, p.stats)
		p.mu.Unlock()
	}
	return s
}
