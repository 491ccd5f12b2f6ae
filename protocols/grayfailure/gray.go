package grayfailure

import (
	"strings"
	"time"

	"quorumlab/protocols"
)

// This file has what leader-based protocols share to survive gray failures, in which a node
// answers heartbeats but cannot do its work (Huang et al., "Gray failure: the Achilles' heel of
// cloud-scale systems", HotOS 2017). All of it only makes a node do less, as if it were down or
// its messages were lost, so safety depends on none of it.

// The kinds of note about gray failures.
const (
	// DiskStalled: no fsync has returned for StallTimeout. The node takes no part until one does.
	DiskStalled protocols.NoteKind = "disk-stalled"
	// DiskRecovered: the stalled fsync has returned, and the node rejoins.
	DiskRecovered protocols.NoteKind = "disk-recovered"
	// GivingWay: for a while the node lets others stand for election first; Text says why.
	GivingWay protocols.NoteKind = "giving-way"
)

// The Texts of GivingWay.
const (
	FailedRepeatedly   = "it has repeatedly failed as the leader"
	CannotCommit       = "it hears a quorum but cannot commit"
	LosesLargeMessages = "it cannot exchange large messages with a quorum"
)

// stallTimeoutMin keeps short protocol timeouts from making a stall of an fsync that takes a
// second, as those of a busy but healthy disk do.
const stallTimeoutMin = 2 * time.Second

// StallTimeout returns how long an fsync may take, given how long nodes wait for a silent peer.
func StallTimeout(failure time.Duration) time.Duration { return max(failure, stallTimeoutMin) }

// Watchdog measures how long a node has waited for progress. It reads the clock that each step
// is given, and so needs no timer. Where time does not pass, as in most explored worlds, it stays
// zero and adds no states. Assigning the zero value records progress.
type Watchdog struct {
	// Waited is the time since the wait began or last made progress.
	Waited time.Duration
	// Checked is the clock reading at the last check of this wait, or 0 if there was none.
	Checked time.Duration
}

// Check records whether the node is waiting now, and reports whether it has waited for longer
// than timeout. The time between two checks counts for at most half of that, so that a pause of
// the process or a jump of its clock is not enough.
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
	// Stalled is true from when that exceeds the timeout until the next Persisted.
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

// ForgetFailuresTimer names the timer at which a node must reset its Candidacy to the zero value.
const ForgetFailuresTimer = "forget-failures"

const (
	// failuresTolerated is how many failures in a row are blamed on circumstances, not on the leader.
	failuresTolerated = 1
	// doublingsMax bounds the back-off, because the node may be the only one that can lead.
	doublingsMax = 2
	// backoffsRemembered is for how many basic back-offs a node that gave way keeps doing so. If it
	// stopped as soon as there is another leader, two sick nodes could take turns for ever.
	backoffsRemembered = 32
)

// Candidacy keeps a node that fails as a leader from winning every election with its longer log.
// Such a node gives way: in an election it waits for Backoff before it stands. It only waits, so
// there is a leader in the end even if all nodes have failed or no other can win.
//
// Methods take the basic back-off, which must be long enough for other nodes to elect a leader.
type Candidacy struct {
	// Failures counts the node's recent failures as a leader.
	Failures uint8
}

// Fail records a failure as a leader. From the second in a row on, the node gives way.
func (c *Candidacy) Fail(basic time.Duration, out *protocols.Effects) {
	if c.Failures < failuresTolerated {
		c.Failures++
		return
	}
	c.GiveWay(FailedRepeatedly, basic, out)
}

// GiveWay records a failure that is certainly the leader's own.
func (c *Candidacy) GiveWay(why string, basic time.Duration, out *protocols.Effects) {
	c.Failures = min(max(c.Failures, failuresTolerated), failuresTolerated+doublingsMax) + 1
	out.Note(protocols.Note{Kind: GivingWay, Text: why})
	out.SetTimer(protocols.Timer{Name: ForgetFailuresTimer}, backoffsRemembered*basic, backoffsRemembered*basic)
}

// OnLeaderWorks ends a row of failures. A node that gives way returns to the basic back-off.
func (c *Candidacy) OnLeaderWorks() {
	if c.Failures > failuresTolerated {
		c.Failures = failuresTolerated + 1
	} else {
		c.Failures = 0
	}
}

// Backoff returns how long the node waits before it stands for election: 0 unless it gives way,
// and twice as long after each further failure in a row.
func (c *Candidacy) Backoff(basic time.Duration) time.Duration {
	if c.Failures <= failuresTolerated {
		return 0
	}
	return basic << (c.Failures - failuresTolerated - 1)
}

// largeWriteMin is the size in bytes below which no MTU can be to blame for the loss of a write:
// every IPv4 host takes packets of 576 bytes.
const largeWriteMin = 512

// Starvation lets a follower notice that the large writes it forwards never come back through the
// log, although it hears its leader. The leader cannot notice what it never receives, so the
// follower reports it, and the leader finds out with a Padding whose fault it is.
type Starvation struct {
	// Leader is the node to which the writes were forwarded.
	Leader protocols.NodeID
	// Bytes is the size of the smallest write that was counted, or 0 if none was.
	Bytes int
	// Ticks counts the ticks at which a large write was waiting, since one of at least Bytes came back.
	Ticks uint64
}

// OnTick takes the size of the largest forwarded write that is waiting now.
func (s *Starvation) OnTick(leader protocols.NodeID, bytes int) {
	if bytes < largeWriteMin {
		return
	}
	if s.Leader != leader {
		*s = Starvation{Leader: leader, Bytes: bytes}
	}
	s.Bytes = min(s.Bytes, bytes)
	s.Ticks++
}

// OnApplied takes the size of one of this node's writes that came back through the log.
func (s *Starvation) OnApplied(bytes int) {
	if bytes >= s.Bytes {
		*s = Starvation{}
	}
}

// Report returns Bytes if large writes have waited for a leader for more than so
// many ticks. Otherwise it returns 0.
func (s *Starvation) Report(leader protocols.NodeID, ticks uint64) int {
	if s.Leader != leader || s.Ticks <= ticks {
		return 0
	}
	return s.Bytes
}

// OnHeartbeat takes the padding of a heartbeat. If there is any, the leader has got the report.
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

// PaddingMax is the largest Padding in bytes. It exceeds the MTU of jumbo frames.
const PaddingMax = 16 << 10

// NewPadding returns a Padding of so many bytes, but at most PaddingMax.
func NewPadding(bytes int) Padding {
	return Padding(strings.Repeat("_", min(max(bytes, 0), PaddingMax)))
}
