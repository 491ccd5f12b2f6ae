package admin

import (
	"log/slog"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// The directions of a snapshot transfer, as they appear in the log and in the labels of metrics.
const (
	directionSent     = "sent"
	directionReceived = "received"
)

// resendWindow is the time within which a repetition of a snapshot's first chunk counts as a
// retransmission. A later repetition counts as the start of another transfer.
const resendWindow = 5 * time.Second

// transfers logs and counts the snapshots that a node sends and receives. It recognizes them by the
// chunks in the node's messages, so it works for every protocol. Only the event loop may use it.
type transfers struct {
	log *slog.Logger
	// These counters hold how many snapshot transfers have started, completed and been aborted, and
	// how many bytes they have moved.
	started, completed, aborted, bytes *family
	// latest holds the current or last snapshot transfer for each peer and direction.
	latest map[transferRoute]*transfer
}

// transferRoute identifies a snapshot transfer between this node and a peer. At most one transfer
// per peer and direction is in progress.
type transferRoute struct {
	peer protocols.NodeID
	// direction is "sent" or "received", as seen from this node.
	direction string
}

// transfer is the progress of one snapshot transfer.
type transfer struct {
	// series identifies the snapshot that is being transferred.
	series uint64
	// chunks is how many chunks of the snapshot have been transferred in order, out of total.
	chunks, total uint32
	// bytes is the encoded size of the chunks that have been transferred.
	bytes int
	// began is the time of the first chunk, and updated that of the latest.
	began, updated time.Time
}

// newTransfers returns a tracker of a node's snapshot transfers, with all its counters at 0.
func newTransfers(node protocols.NodeID, log *slog.Logger) *transfers {
	counter := func(name, help string) *family {
		f := newFamily(node, "counter", "quorumlab_snapshot_"+name, help)
		for _, direction := range []string{directionSent, directionReceived} {
			f.set.NewCounter(f.series("direction", direction))
		}
		return f
	}
	return &transfers{
		log: log, latest: map[transferRoute]*transfer{},
		started:   counter("transfers_started_total", "Snapshot transfers to or from a peer that have begun."),
		completed: counter("transfers_completed_total", "Snapshot transfers whose last chunk was sent or received."),
		aborted:   counter("transfers_aborted_total", "Snapshot transfers that ended before their last chunk."),
		bytes:     counter("transfer_bytes_total", "Bytes of snapshots that were sent to or received from peers."),
	}
}

// observe looks for chunks of snapshots among the messages that the node has just received or sent.
// A broken connection ends the transfers on it.
func (t *transfers) observe(step *tcp.Step) {
	switch e := step.Event.(type) {
	case protocols.Received:
		if m, ok := e.Message.(kv.ChunkCarrier); ok {
			t.addChunk(transferRoute{e.From, directionReceived}, m.SnapshotChunk(), step.At)
		}
	case protocols.Disconnected:
		t.forget(transferRoute{e.Peer, directionSent})
		t.forget(transferRoute{e.Peer, directionReceived})
	}
	for _, effect := range step.Effects {
		if send, ok := effect.(protocols.Send); ok {
			if m, ok := send.Message.(kv.ChunkCarrier); ok {
				t.addChunk(transferRoute{send.To, directionSent}, m.SnapshotChunk(), step.At)
			}
		}
	}
}

// addChunk records a chunk of a snapshot that was sent to or received from a peer. A first chunk
// starts a new transfer, unless it is a retransmission.
func (t *transfers) addChunk(route transferRoute, chunk kv.Chunk, now time.Time) {
	current := t.latest[route]
	isSameSnapshot := current != nil && current.series == chunk.Series
	if chunk.Position == 1 && (!isSameSnapshot || current.chunks > 1 || now.Sub(current.updated) > resendWindow) {
		t.forget(route)
		current = &transfer{series: chunk.Series, total: chunk.Total, began: now}
		t.latest[route] = current
		t.started.increment("direction", route.direction)
		t.log.Info("a snapshot transfer started", "direction", route.direction, "peer", route.peer, "chunks", chunk.Total)
	} else if !isSameSnapshot {
		return
	}
	if current.updated = now; chunk.Position != current.chunks+1 {
		return
	}
	size := chunk.EncodedSize()
	current.chunks, current.bytes = current.chunks+1, current.bytes+size
	t.bytes.set.GetOrCreateCounter(t.bytes.series("direction", route.direction)).Add(size)
	if current.chunks == current.total {
		t.completed.increment("direction", route.direction)
		t.log.Info("a snapshot transfer completed", "direction", route.direction, "peer", route.peer, "bytes", current.bytes,
			"duration", now.Sub(current.began).Round(time.Millisecond))
	}
}

// forget ends the snapshot transfer to or from a peer, and logs it as aborted if it is incomplete.
func (t *transfers) forget(route transferRoute) {
	if current := t.latest[route]; current != nil && current.chunks < current.total {
		t.aborted.increment("direction", route.direction)
		t.log.Warn("a snapshot transfer was aborted", "direction", route.direction, "peer", route.peer, "bytes", current.bytes,
			"chunks", current.chunks, "of", current.total)
	}
	delete(t.latest, route)
}
