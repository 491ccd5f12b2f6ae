package invariant

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// lockHolder identifies the holder of a lock, and the step at which it acquired the lock. The
// holder is a client session on a node, or the node itself if session is 0.
type lockHolder struct {
	node    protocols.NodeID
	session uint64
	step    uint64
}

// lockMonitor checks "lock": a lock is never acquired while another holder has it.
type lockMonitor struct {
	baseMonitor
	// holders maps the name of a lock to its current holder.
	holders map[string]lockHolder
}

// onNote records that a node has acquired or released a lock, and reports a violation if the lock
// already had another holder.
func (m *lockMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	own := lockHolder{node, note.Slot, s.step.Number}
	earlier, taken := m.holders[note.Text]
	same := taken && earlier.node == own.node && earlier.session == own.session
	switch {
	case note.Kind == protocols.LockReleased && same:
		delete(m.holders, note.Text)
	case note.Kind != protocols.LockAcquired || !m.beginCheck():
	case taken && !same:
		m.violate(s, i18n.New("invariant.lock.two-holders", "Holder", s.describeHolder(own), "Lock", describeObject("lock", note.Text),
			"Earlier", s.describeHolder(earlier), "Step", i18n.Step(earlier.step)))
	case !same:
		m.holders[note.Text] = own
	}
}

// onFault updates the record of who holds which distributed lock after a crash. The locks that the
// crashed node itself held count as released, because the node forgets them. Locks that belong to a
// client session stay held.
func (m *lockMonitor) onFault(s *Set) {
	maps.DeleteFunc(m.holders, func(_ string, h lockHolder) bool { return h.node == s.step.Stopped && h.session == 0 })
}

// describeHolder returns a phrase for the holder of a lock, such as "session 7 on n1".
func (s *Set) describeHolder(h lockHolder) i18n.Message {
	if h.session == 0 {
		return i18n.Plain(s.nodeName(h.node))
	}
	return i18n.New("invariant.session", "Session", h.session, "Node", s.nodeName(h.node))
}

// describeObject returns a phrase for the object with the given name, such as `the lock`, `job 1`
// or `lock "/a"`. kind is "lock", "resource" or "job", and is not repeated if name begins with it.
func describeObject(kind, name string) i18n.Message {
	noun := i18n.New("invariant.kind." + kind)
	if name == kind {
		return i18n.New("invariant.unnamed-object", "Kind", noun)
	}
	label, hasKind := strings.CutPrefix(name, kind+" ")
	if !hasKind {
		label = strconv.Quote(name)
	}
	return i18n.New("invariant.named-object", "Kind", noun, "Name", label)
}

// acceptedToken is a fencing token, and the step at which a resource accepted it.
type acceptedToken struct {
	token uint64
	step  uint64
}

// lockToken identifies a fencing token that was issued for a lock.
type lockToken struct {
	lock  string
	token uint64
}

// fencingMonitor checks "fencing": no two holders of a lock get the same token, and a resource
// never accepts a lower token than it has accepted before.
type fencingMonitor struct {
	baseMonitor
	// highest maps the name of a resource to the highest fencing token that it has accepted.
	highest map[string]acceptedToken
	// holders maps each issued fencing token to the first lock holder that received it.
	holders map[lockToken]lockHolder
}

// onNote checks and records the fencing token when a node reports that it has acquired a lock, or
// that a resource has accepted a token.
func (m *fencingMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind == protocols.LockAcquired && note.Term != 0 && m.beginCheck() {
		own, token := lockHolder{node, note.Slot, s.step.Number}, lockToken{note.Text, note.Term}
		earlier, known := m.holders[token]
		if !known {
			m.holders[token] = own
		} else if earlier.node != own.node || earlier.session != own.session {
			m.violate(s, i18n.New("invariant.fencing.token-reused", "Holder", s.describeHolder(own), "Lock", describeObject("lock", note.Text),
				"Token", note.Term, "Earlier", s.describeHolder(earlier), "Step", i18n.Step(earlier.step)))
		}
	}
	if note.Kind != protocols.TokenAccepted || !m.beginCheck() {
		return
	}
	if before := m.highest[note.Text]; note.Term < before.token {
		m.violate(s, i18n.New("invariant.fencing.stale-token", "Node", s.nodeName(node), "Resource", describeObject("resource", note.Text),
			"Token", note.Term, "NewerToken", before.token, "Step", i18n.Step(before.step)))
		return
	}
	m.highest[note.Text] = acceptedToken{note.Term, s.step.Number}
}

// jobRunID identifies one execution of a recurring, cron-like job by the job's name and the
// scheduled time.
type jobRunID struct {
	job string
	// dueMillis is the time for which this execution of the job is scheduled, in milliseconds.
	dueMillis uint64
}

// jobRun records what nodes have reported about one scheduled run of a job.
type jobRun struct {
	jobRunID
	// due is true once a node has reported that the time for this run of the job has come.
	due bool
	// firstNoteTime is the time at which a node first reported this run of the job as due or done.
	firstNoteTime time.Duration
	// doneCount is the number of times that this scheduled run of the job has been carried out. It
	// should end up as 1.
	doneCount int
	// firstDoneStep is the simulator step in which this scheduled run of the job was first carried
	// out.
	firstDoneStep uint64
}

// jobMonitor checks "job": each scheduled run of a job takes effect exactly once.
type jobMonitor struct {
	baseMonitor
	// runs holds the scheduled runs of all jobs, in the order in which nodes first reported them.
	runs []jobRun
	// runIndex maps the ID of a job's scheduled run to its index in the slice `runs`.
	runIndex map[jobRunID]int
}

// onNote records a node's report that a scheduled run of a job is due or done. It reports a
// violation if the same run is done twice.
func (m *jobMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != protocols.JobDue && note.Kind != protocols.JobDone {
		return
	}
	o := jobRunID{note.Text, note.Slot}
	at, known := m.runIndex[o]
	if !known {
		at = len(m.runs)
		m.runIndex[o] = at
		m.runs = append(m.runs, jobRun{jobRunID: o, firstNoteTime: s.step.Time})
	}
	job := &m.runs[at]
	if note.Kind == protocols.JobDue {
		job.due = true
		return
	}
	m.result.Exercised++
	if job.doneCount++; job.doneCount == 1 {
		job.firstDoneStep = s.step.Number
		return
	}
	m.violate(s, i18n.New("invariant.job.ran-twice",
		"Job", describeObject("job", o.job), "Due", o.dueTime(), "Node", s.nodeName(node), "Step", i18n.Step(job.firstDoneStep)))
}

// finalVerdict reports a violation if a scheduled execution of a cron-like job is long overdue at
// the end of the simulation.
func (m *jobMonitor) finalVerdict(s *Set) verdict.Verdict { return s.livenessVerdict(m) }

// pending looks for an execution of a cron-like job that is due but has not been carried out. The
// first result is false if nodes have reported no execution at all, so that nothing was tested. The
// second describes the first overdue execution, or is empty if there is none. The third is the time
// at which that execution was reported as due.
func (m *jobMonitor) pending() (exercised bool, missing i18n.Message, since time.Duration) {
	for _, job := range m.runs {
		if job.due && job.doneCount == 0 {
			return true, i18n.New("invariant.job.not-run", "Job", describeObject("job", job.job), "Due", job.dueTime()), job.firstNoteTime
		}
	}
	return len(m.runs) > 0, i18n.Message{}, 0
}

// dueTime returns the time for which this run of the job is scheduled.
func (id jobRunID) dueTime() time.Duration { return time.Duration(id.dueMillis) * time.Millisecond }
