// Package compaction decides when a replicated log has grown enough to be replaced by a snapshot.
package compaction

import (
	"cmp"
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

const (
	// defaultLimit is the total size in bytes of the commands after which a node must take a new
	// snapshot. If the previous snapshot was larger than this, its size is the limit instead.
	defaultLimit = 32 << 20
	// MaxRetainedBytes is the number of bytes of commands that a log may keep from before its
	// snapshot, for followers that lag behind.
	MaxRetainedBytes = 4 << 20
	// amortizationFactor is how many times as large as the snapshot a log on disk may grow, so that
	// snapshots add little to what the disk has to write.
	amortizationFactor = 8
	// maxAmortizationBytes limits that growth, because a node reads its whole log when it starts.
	maxAmortizationBytes = 128 << 20
	// minRecordBytes is the least that a record counts for. Otherwise a log of records without data would never be compacted.
	minRecordBytes = 32
	// replayDivisor is about how much faster a snapshot is written than commands of its size are executed.
	replayDivisor = 16
)

// Guarantees returns what a node promises that takes a snapshot after as many records as its parameter
// snapshot_every says, or never if that is 0. lists names the fields that hold those records in memory.
func Guarantees(config protocols.Config, lists ...string) protocols.Guarantees {
	records := cmp.Or(int(config.ReadParameters(nil).Number("snapshot_every", 0)), math.MaxInt32)
	g := protocols.Guarantees{Extra: []string{"bounded-cost"}, LengthsMax: map[string]int{"Disk.Log": records}}
	for _, name := range lists {
		g.LengthsMax[name] = records
	}
	return g
}

// Trigger decides when a node should take a snapshot and compact its log. It counts the bytes of
// the commands applied since the last snapshot, because a limit on their number alone would let a
// log of large commands use any amount of memory.
type Trigger struct {
	// Bytes is the total size of the commands since the last snapshot.
	Bytes int
	// ExtraBytes is the part of Bytes that AddWork has added.
	ExtraBytes int
	// Limit is the value of Bytes that forces the next snapshot. It is 0 for defaultLimit.
	Limit int
	// SnapshotSize is the size of the last snapshot in bytes, or 0 if it is below a megabyte.
	SnapshotSize int
}

// Add adds the size of an applied command to the bytes counted since the last snapshot.
func (t *Trigger) Add(command protocols.Command) { t.Bytes += max(kv.SizeOf(command), minRecordBytes) }

// metered is a state machine whose commands may take much longer to execute than their size suggests.
type metered interface {
	// TakeExtraBytes returns the size of ordinary commands that take as long as that excess, since the
	// previous call.
	TakeExtraBytes() int
}

// AddWork counts the commands that the machine has just applied as larger, if they were expensive. A short
// log of such commands could otherwise take hours to replay. It returns the bytes that it has added.
func (t *Trigger) AddWork(machine protocols.StateMachine) (extraBytes int) {
	if m, ok := machine.(metered); ok {
		extraBytes = m.TakeExtraBytes()
	}
	t.Bytes += extraBytes
	t.ExtraBytes += extraBytes
	return extraBytes
}

// ReplayLimit returns the sum of AddWork's results at which commands take as long as defaultLimit stands for,
// and as long as a snapshot. The limit on their size would allow minutes beside a large state.
func (t *Trigger) ReplayLimit() int { return max(t.Limit/replayDivisor, defaultLimit) }

func (t *Trigger) isSlowToReplay() bool { return t.ExtraBytes >= t.ReplayLimit() }

// Full reports whether the log has grown enough for a new snapshot: the commands applied since the
// last snapshot have reached the configured size limit.
func (t *Trigger) Full() bool {
	return t.Bytes >= defaultLimit && (t.Bytes >= t.Limit || t.isSlowToReplay())
}

// Due reports whether the node should take a snapshot now. A snapshot is due if the commands
// applied since the last one exceed a limit on their total size.
//
// The caller may also limit the number of such commands, and sets enoughCommands once that number
// is reached. That makes a snapshot due as well, once the commands have a quarter of the size of the last
// snapshot. So the cost of a small write does not grow with the stored data.
func (t *Trigger) Due(enoughCommands bool) bool {
	return enoughCommands && t.Bytes >= t.SnapshotSize/4 || t.Full()
}

// DueOnDisk is like Due, for a node whose memory does not grow with its log. The size of the log
// makes a snapshot due only when it is several times that of the last snapshot. The number of
// commands does so only when they are as large as that snapshot, or as defaultLimit.
func (t *Trigger) DueOnDisk(enoughCommands bool) bool {
	if enoughCommands {
		return t.Due(true) && t.Bytes >= min(t.SnapshotSize, defaultLimit)
	}
	return t.Due(false) && (t.Bytes/amortizationFactor >= t.SnapshotSize || t.Bytes >= maxAmortizationBytes || t.isSlowToReplay())
}

// Reset restarts the count of logged bytes after the node has taken the given snapshot. A large
// snapshot takes long to write, so after one the log may grow as large as that snapshot before the
// next snapshot is due.
func (t *Trigger) Reset(snapshot protocols.Record) {
	*t = Trigger{}
	size := kv.SizeOf(snapshot)
	if size > defaultLimit {
		t.Limit = size
	}
	if size >= 1<<20 {
		t.SnapshotSize = size
	}
}

// Stagger keeps nodes that apply the same commands from all writing their snapshots at once. A
// snapshot is due after a certain number of logged bytes, so Stagger starts that count at a
// different value on each node. nodeIndex is this node's index, from 0, among nodeCount nodes.
func (t *Trigger) Stagger(nodeIndex, nodeCount int) {
	t.Bytes = cmp.Or(t.Limit/4, defaultLimit) / nodeCount * nodeIndex
}
