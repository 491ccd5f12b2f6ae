// Package catchup paces the snapshot for a node that lags, and decides how long the log is kept for it, and when that node has caught up.
//
// A node that is sent a snapshot also needs the entries that are appended meanwhile. If its sender discarded those, it would
// get one snapshot after another for as long as clients write. So it is given up only when it makes no progress, or
// when the entries that it lacks exceed a limit in bytes.
package catchup

import (
	"iter"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

const (
	// StallTimeouts is the number of failure timeouts for which a node may make no progress. A long transfer would
	// never end if a few lost messages undid it.
	StallTimeouts = 4
	// lagLimit is the most bytes that are kept for a node, unless the state is larger. A small server has no room for more.
	lagLimit = 64 << 20
)

// Progress follows one node that catches up. The zero value stands for a node that is owed nothing.
type Progress struct {
	// IsHeld is true while the entries after Index must be kept.
	IsHeld bool
	// Index is the position up to which the node has the log, or will have it with its snapshot.
	Index uint64
	// AwaitsSnapshot is true until the node has reached Index.
	AwaitsSnapshot bool
	// Parts is the highest number of the snapshot's parts that it has had.
	Parts uint32
	// HasAdvanced is true if Index has risen since the last tick.
	HasAdvanced bool
	// LagMax is twice the bytes that the node lacked when it began on the log, or 0. Beyond it, the node falls behind.
	LagMax int
	// StalledTicks counts the ticks since its last progress.
	StalledTicks uint64
}

// Begin returns the progress of a node that is sent the log after index, and first a snapshot if it awaits one.
func Begin(index uint64, awaitsSnapshot bool) Progress {
	return Progress{IsHeld: true, Index: index, AwaitsSnapshot: awaitsSnapshot}
}

// OnParts records that the node has that many parts of the snapshot. One that starts over again and again gets nowhere.
func (p *Progress) OnParts(count uint32) {
	if count > p.Parts {
		p.Parts = count
		p.StalledTicks = 0
	}
}

// OnIndex records that the node has the log up to index.
func (p *Progress) OnIndex(index uint64) {
	if p.IsHeld && (index > p.Index || index == p.Index && p.AwaitsSnapshot) {
		p.Index = index
		p.AwaitsSnapshot = false
		p.HasAdvanced = true
	}
}

// Lag describes how far a node is behind.
type Lag struct {
	// Bytes is the size of the committed entries after Progress.Index.
	Bytes int
	// Tolerance is the value of Bytes up to which the node has caught up.
	Tolerance int
	// StateBytes is the size of a snapshot. A shorter log is cheaper to send.
	StateBytes int
}

// Tick ends IsHeld if the node has made no progress for more than limit ticks, or lags too far.
func (p *Progress) Tick(lag Lag, limit uint64) {
	if p.HasAdvanced && p.LagMax == 0 && lag.Bytes > lag.Tolerance {
		p.LagMax = 2 * lag.Bytes
	}
	keepsUp := p.HasAdvanced && lag.Bytes <= max(p.LagMax, lag.Tolerance, lag.StateBytes)
	if keepsUp || lag.Bytes == 0 && !p.AwaitsSnapshot {
		p.StalledTicks = 0
	} else {
		p.StalledTicks = min(p.StalledTicks, limit) + 1
	}
	p.HasAdvanced = false
	p.IsHeld = p.StalledTicks <= limit && lag.Bytes <= max(lagLimit, lag.StateBytes)
}

// Tolerance returns how many committed bytes a node that has caught up may lack: what its link delivers in a fraction of
// the failure timeout.
func Tolerance(link *flow.Window) int { return 2 * link.Capacity() }

// Bytes returns the total size of some entries of a log.
func Bytes(values iter.Seq[protocols.Record]) (bytes int) {
	for value := range values {
		bytes += SizeOf(value)
	}
	return bytes
}

// SizeOf returns the approximate size on the wire of the entry with the given value.
func SizeOf(value protocols.Record) int {
	if carrier, ok := value.(protocols.CommandCarrier); ok {
		return flow.EntryOverhead + kv.SizeOf(carrier.ClientCommand())
	}
	return flow.EntryOverhead
}
