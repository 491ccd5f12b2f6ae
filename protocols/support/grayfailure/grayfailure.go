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

// These are the kinds of event by which a node reports a gray failure: a fault, such as a stalled
// disk, that leaves the node running but unable to do its work.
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

// These are the reasons that a node logs when it decides to wait longer than usual before it runs
// for leader again. In each text, "it" is the node.
const (
	FailedRepeatedly   = "it has repeatedly failed as the leader"
	CannotCommit       = "it hears a quorum but cannot commit"
	LosesLargeMessages = "it cannot exchange large messages with a quorum"
)

// minStallTimeout is the least time that an fsync must take before the disk counts as stalled. A
// busy but healthy disk can take a second.
const minStallTimeout = 2 * time.Second

// StallTimeout returns how long an fsync may take before the disk counts as stalled. peerTimeout is the time after which
// nodes suspect a silent peer. A disk gets longer, because a quorum may need it, and an election would only wait for it again.
func StallTimeout(peerTimeout time.Duration) time.Duration {
	return max(2*peerTimeout, minStallTimeout)
}

// CommitTimeout returns how long a leader may make no progress toward a commit before it steps down. It leaves room for a
// slow fsync, and for a retransmission or a follower that connects again.
func CommitTimeout(peerTimeout time.Duration) time.Duration {
	return StallTimeout(peerTimeout) + 2*peerTimeout
}

// Watchdog measures how long a node has waited for progress, such as the end of an fsync. The node
// calls Check with its clock reading after each event, so no timer is needed. To record progress,
// the node resets the Watchdog to its zero value. In the model checker, time usually stands still,
// so a Watchdog adds no states to explore.
type Watchdog struct {
	// Waited is the time since the wait began or last made progress.
	Waited time.Duration
	// Checked is the clock reading at the last check of this wait, or 0 if there was none.
	Checked time.Duration
}

// Check is called repeatedly to detect a stall. The argument `waiting` says whether the node is
// waiting for the watched activity, such as an fsync, to make progress. Check reports whether that
// wait has lasted longer than timeout. The time between two calls counts for at most half the
// timeout, so that one pause of the process or jump of its clock does not trigger the watchdog.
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
	// Fsync measures how long the node has waited for its disk since an fsync last returned.
	Fsync Watchdog
	// Stalled is true from the moment when an fsync has taken too long until an fsync returns.
	Stalled bool
}

// Check reports whether the disk has just stalled, because writes have been outstanding for longer
// than timeout. If so, it also appends a report of the stall to out. isWriting says whether the
// node is waiting for an fsync. A node must call Check after every event that it handles.
func (d *DiskHealth) Check(now time.Duration, isWriting bool, timeout time.Duration, out *protocols.Effects) bool {
	if d.Stalled || !d.Fsync.Check(now, isWriting, timeout) {
		return false
	}
	d.Stalled = true
	out.Note(protocols.Note{Kind: DiskStalled})
	return true
}

// OnPersisted records that an fsync has returned. It reports whether the disk had been considered
// stalled until now.
func (d *DiskHealth) OnPersisted(out *protocols.Effects) (recovered bool) {
	recovered = d.Stalled
	if recovered {
		out.Note(protocols.Note{Kind: DiskRecovered})
	}
	*d = DiskHealth{}
	return recovered
}

// ForgetFailuresTimer names the timer after which a node forgets its failures as a leader and stops
// delaying its candidacy. When it fires, the node must reset its Candidacy to the zero value.
const ForgetFailuresTimer = "forget-failures"

const (
	// failuresTolerated is how many times in a row a node may fail as the leader before it delays
	// its candidacy in elections.
	failuresTolerated = 1
	// maxDoublings limits how often the delay of a failed leader's next candidacy doubles, because
	// the node may be the only one that can lead.
	maxDoublings = 2
	// backoffsRemembered sets how long a node remembers that it failed as a leader: this many times
	// the initial backoff, the delay before such a node runs for leader again. If a node forgot as
	// soon as another one leads, two faulty nodes could take turns as leader forever.
	backoffsRemembered = 32
)

// Candidacy delays a node's candidacy in elections after the node has failed as a leader. Without
// the delay, a faulty node with the longest log could win every election. The delay is finite, so a
// leader is eventually elected even if every node has failed before. The methods take the initial
// delay as baseDelay, which must be long enough for the other nodes to elect a leader.
type Candidacy struct {
	// Failures counts the node's recent failures as a leader.
	Failures uint8
}

// Fail records that this node had to step down as leader because it made no progress. From the
// second such failure without a call of OnLeaderWorks, the node waits before it stands for election again, at first for
// baseDelay.
func (c *Candidacy) Fail(baseDelay time.Duration, out *protocols.Effects) {
	if c.Failures < failuresTolerated {
		c.Failures++
		return
	}
	c.GiveWay(FailedRepeatedly, baseDelay, out)
}

// GiveWay makes the node delay its candidacy in the next elections, so that another node can become
// leader. The delay starts at baseDelay, and reason is reported in the trace. A leader calls
// GiveWay when it steps down for a problem that is certainly its own. If the cause is unclear it
// calls Fail instead, which delays the candidacy only after a repeated failure to lead.
func (c *Candidacy) GiveWay(reason string, baseDelay time.Duration, out *protocols.Effects) {
	c.Failures = min(max(c.Failures, failuresTolerated), failuresTolerated+maxDoublings) + 1
	out.Note(protocols.Note{Kind: GivingWay, Text: reason})
	out.SetTimer(protocols.Timer{Name: ForgetFailuresTimer}, backoffsRemembered*baseDelay, backoffsRemembered*baseDelay)
}

// OnLeaderWorks records that the cluster has a working leader, which ends this node's series of
// failures as a leader. If the node is delaying its candidacy, the delay drops back to its initial
// value.
func (c *Candidacy) OnLeaderWorks() {
	if c.Failures > failuresTolerated {
		c.Failures = failuresTolerated + 1
	} else {
		c.Failures = 0
	}
}

// Backoff returns how long the node waits before it becomes a candidate in an election. The wait is
// normally 0. After repeated failures as a leader it starts at baseDelay, and doubles with further
// failures up to a limit.
func (c *Candidacy) Backoff(baseDelay time.Duration) time.Duration {
	if c.Failures <= failuresTolerated {
		return 0
	}
	return baseDelay << (c.Failures - failuresTolerated - 1)
}

// minLargeWrite is the size in bytes below which the loss of a write cannot be caused by the MTU,
// because every IPv4 host accepts packets of 576 bytes.
const minLargeWrite = 512

// Starvation detects, on a follower, that large writes get lost while being forwarded to the
// leader, as happens on a link with a small MTU. The symptom is that heartbeats arrive but the
// writes are never applied. The leader cannot notice this, so the follower tells it. The leader
// then pads its heartbeats to find out whether its own link or the follower's is at fault.
type Starvation struct {
	// Leader is the node to which the writes were forwarded.
	Leader protocols.NodeID
	// Bytes is the size of the smallest large write that was found waiting to be applied, or 0 if
	// none was.
	Bytes int
	// Ticks counts the ticks at which a large write was waiting, since a write of at least Bytes
	// was last applied.
	Ticks uint64
}

// OnTick measures how long a follower has waited for the large writes that it forwarded to the
// leader to be applied. The follower must call it at each clock tick. bytes is the size of the
// largest forwarded write that is still waiting.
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

// OnApplied records that a write of the given size, which this follower forwarded to the leader,
// has been applied. If the follower suspected that writes of that size get lost on the way, it
// stops suspecting so.
func (s *Starvation) OnApplied(bytes int) {
	if bytes >= s.Bytes {
		*s = Starvation{}
	}
}

// Report detects that large writes which this follower forwards are not reaching the leader. If
// such writes have waited for more than timeoutTicks ticks, it returns their size in bytes, which
// the follower then sends to the leader. Otherwise it returns 0.
func (s *Starvation) Report(leader protocols.NodeID, timeoutTicks uint64) int {
	if s.Leader != leader || s.Ticks <= timeoutTicks {
		return 0
	}
	return s.Bytes
}

// OnHeartbeat is called when a follower gets a heartbeat. A follower that suspects that its large
// writes get lost reports this to the leader, which then tests the links by padding its heartbeats.
// If this heartbeat is padded, the report has arrived, so the follower clears its suspicion.
func (s *Starvation) OnHeartbeat(padding Padding) {
	if padding != "" {
		*s = Starvation{}
	}
}

// Padding is filler that makes a heartbeat and its reply large, to test whether large messages get
// through. IS-IS pads its hellos for the same reason (RFC 3719, section 6). A leader that suspects
// a problem pads its heartbeats until a quorum has echoed one. If no quorum does, the leader loses
// its leadership, and a better connected node can take over.
type Padding string

// MaxPadding is the most filler, in bytes, that a leader adds to a heartbeat to test whether large
// messages get through. It exceeds the MTU of jumbo frames.
const MaxPadding = 16 << 10

// NewPadding returns filler of the given size in bytes, up to MaxPadding, with which a leader
// enlarges a heartbeat to test whether large messages get through.
func NewPadding(bytes int) Padding {
	return Padding(strings.Repeat("_", min(max(bytes, 0), MaxPadding)))
}
