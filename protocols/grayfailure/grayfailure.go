// Package grayfailure helps leader-based protocols to survive gray failures, in which a node
// answers heartbeats but cannot do its work (Huang et al., "Gray failure: the Achilles' heel of
// cloud-scale systems", HotOS 2017). These mechanisms only make a node do less, as if it were down
// or its messages were lost, so safety does not depend on them.
package grayfailure

import (
	"strings"
	"time"

	"quorumlab/protocols"
)

// These kinds of note report gray failures.
const (
	// DiskStalled reports that no fsync has returned for StallTimeout. The node stops taking part
	// in the protocol until one does.
	DiskStalled protocols.NoteKind = "disk-stalled"
	// DiskRecovered reports that the stalled fsync has returned and the node rejoins.
	DiskRecovered protocols.NoteKind = "disk-recovered"
	// GivingWay reports that the node will delay its candidacy in the next elections. Text gives
	// the reason.
	GivingWay protocols.NoteKind = "giving-way"
)

// These are the values of Text in a GivingWay note.
const (
	FailedRepeatedly   = "it has repeatedly failed as the leader"
	CannotCommit       = "it hears a quorum but cannot commit"
	LosesLargeMessages = "it cannot exchange large messages with a quorum"
)

// minStallTimeout is a lower bound for StallTimeout, because a busy but healthy disk can take a
// second for an fsync.
const minStallTimeout = 2 * time.Second

// StallTimeout returns how long an fsync may take before the disk counts as stalled. The argument
// is the timeout after which nodes suspect a silent peer.
func StallTimeout(failure time.Duration) time.Duration { return max(failure, minStallTimeout) }

// Watchdog measures how long a node has waited for progress. It reads the clock that each step
// receives, and so needs no timer. In the model checker, where time usually stands still, it stays
// zero and adds no states. To record progress, assign the zero value.
type Watchdog struct {
	// Waited is the time since the wait began or last made progress.
	Waited time.Duration
	// Checked is the clock reading at the last check of this wait, or 0 if there was none.
	Checked time.Duration
}

// Check records whether the node is waiting now, and reports whether it has waited for longer than
// timeout. The time between two checks counts for at most half the timeout, so that one pause of
// the process or jump of its clock does not trigger the watchdog.
func (w *Watchdog) Check(now time.Duration, waiting bool, timeout time.Duration) bool {
	if !waiting {
		*w = Watchdog{}
		return false
	}
	if w.Checked != 0 {
		w.Waited += min(max(now-w.Checked, 0), timeout/2)
	}
	w.Checked = now
	return w.Waited > timeout
}

// DiskHealth detects a stalled disk.
type DiskHealth struct {
	// Fsync measures how long writes have been outstanding since the last Persisted.
	Fsync Watchdog
	// Stalled is true from the moment when Fsync exceeds the timeout until the next Persisted.
	Stalled bool
}

// Check must be called at the end of every step. It reports whether the disk has just stalled.
func (d *DiskHealth) Check(now time.Duration, writing bool, timeout time.Duration, out *protocols.Effects) bool {
	if d.Stalled || !d.Fsync.Check(now, writing, timeout) {
		return false
	}
	d.Stalled = true
	out.Note(protocols.Note{Kind: DiskStalled})
	return true
}

// OnPersisted records that an fsync has returned. It reports whether that ends a stall.
func (d *DiskHealth) OnPersisted(out *protocols.Effects) (recovered bool) {
	if recovered = d.Stalled; recovered {
		out.Note(protocols.Note{Kind: DiskRecovered})
	}
	*d = DiskHealth{}
	return recovered
}

// ForgetFailuresTimer is the name of the timer on whose expiry a node must reset its Candidacy to
// the zero value.
const ForgetFailuresTimer = "forget-failures"

const (
	// failuresTolerated is the number of consecutive failures as leader that cause no back-off.
	failuresTolerated = 1
	// maxDoublings limits how often the back-off doubles, because the node may be the only one that
	// can lead.
	maxDoublings = 2
	// backoffsRemembered is how long a node keeps backing off, in multiples of the base back-off.
	// If it stopped as soon as another node leads, two faulty nodes could take turns for ever.
	backoffsRemembered = 32
)

// Candidacy keeps a node that fails as a leader from winning every election with its longer log.
// Such a node waits for Backoff before it becomes a candidate. It never abstains, so a leader is
// eventually elected even if every node has failed before.
//
// The methods take the base back-off, which must be long enough for the other nodes to elect a
// leader.
type Candidacy struct {
	// Failures counts the node's recent failures as a leader.
	Failures uint8
}

// Fail records that the node has failed as a leader. From the second consecutive failure on, the
// node backs off.
func (c *Candidacy) Fail(base time.Duration, out *protocols.Effects) {
	if c.Failures < failuresTolerated {
		c.Failures++
		return
	}
	c.GiveWay(FailedRepeatedly, base, out)
}

// GiveWay makes the node back off at once, after a failure that is certainly its own.
func (c *Candidacy) GiveWay(why string, base time.Duration, out *protocols.Effects) {
	c.Failures = min(max(c.Failures, failuresTolerated), failuresTolerated+maxDoublings) + 1
	out.Note(protocols.Note{Kind: GivingWay, Text: why})
	out.SetTimer(protocols.Timer{Name: ForgetFailuresTimer}, backoffsRemembered*base, backoffsRemembered*base)
}

// OnLeaderWorks records that the cluster has a working leader, which ends a series of failures. A
// node that is backing off returns to the base back-off.
func (c *Candidacy) OnLeaderWorks() {
	if c.Failures > failuresTolerated {
		c.Failures = failuresTolerated + 1
	} else {
		c.Failures = 0
	}
}

// Backoff returns how long the node waits before it becomes a candidate. The wait is normally 0,
// and doubles with each consecutive failure.
func (c *Candidacy) Backoff(base time.Duration) time.Duration {
	if c.Failures <= failuresTolerated {
		return 0
	}
	return base << (c.Failures - failuresTolerated - 1)
}

// minLargeWrite is the size in bytes below which the loss of a write cannot be caused by the MTU,
// because every IPv4 host accepts packets of 576 bytes.
const minLargeWrite = 512

// Starvation lets a follower detect that the large writes which it forwards never appear in the
// log, although it receives the leader's heartbeats. The leader cannot notice messages that it
// never receives, so the follower reports the problem, and the leader then uses Padding to find out
// which side is at fault.
type Starvation struct {
	// Leader is the node to which the writes were forwarded.
	Leader protocols.NodeID
	// Bytes is the size of the smallest write that was counted, or 0 if none was.
	Bytes int
	// Ticks counts the ticks at which a large write was waiting, since a write of at least Bytes
	// was last applied.
	Ticks uint64
}

// OnTick must be called at every tick, with the size of the largest forwarded write that is still
// waiting.
func (s *Starvation) OnTick(leader protocols.NodeID, bytes int) {
	if bytes < minLargeWrite {
		return
	}
	if s.Leader != leader {
		*s = Starvation{Leader: leader, Bytes: bytes}
	}
	s.Bytes = min(s.Bytes, bytes)
	s.Ticks++
}

// OnApplied records that a write of the given size, which this node forwarded, has been applied.
func (s *Starvation) OnApplied(bytes int) {
	if bytes >= s.Bytes {
		*s = Starvation{}
	}
}

// Report returns the size to report to the leader: Bytes if large writes have waited for more than
// the given number of ticks, and 0 otherwise.
func (s *Starvation) Report(leader protocols.NodeID, ticks uint64) int {
	if s.Leader != leader || s.Ticks <= ticks {
		return 0
	}
	return s.Bytes
}

// OnHeartbeat clears the state if the heartbeat is padded, which shows that the leader has received
// the report.
func (s *Starvation) OnHeartbeat(padding Padding) {
	if padding != "" {
		*s = Starvation{}
	}
}

// StarvationReporter is a Replicator that reports lost writes to its leader. A node that wraps it,
// and forwards writes in messages of its own, must keep that Starvation up to date.
type StarvationReporter interface {
	protocols.Replicator
	ForwardedWrites() *Starvation
}

// Padding makes a heartbeat and its reply large. A leader that suspects the loss of large messages
// pads its heartbeats until a quorum has echoed one, as IS-IS pads its hellos (RFC 3719, section 6).
// If the fault is the leader's, it loses its quorum instead, and gives way.
type Padding string

// MaxPadding is the largest Padding in bytes. It exceeds the MTU of jumbo frames.
const MaxPadding = 16 << 10

// NewPadding returns a Padding of the given size in bytes, limited to MaxPadding.
func NewPadding(bytes int) Padding {
	return Padding(strings.Repeat("_", min(max(bytes, 0), MaxPadding)))
}
