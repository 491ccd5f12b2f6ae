package invariant

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// lockHolder is a lock's owner: a session or the node itself.
type lockHolder struct {
	node    protocols.NodeID
	session uint64
	step    uint64
}

// exclusion (lock): nobody gets a lock while another has it.
type exclusion struct {
	rule
	holders map[string]lockHolder // by lock
}

func (r *exclusion) noted(s *Set, node protocols.NodeID, note *protocols.Note) {
	own := lockHolder{node, note.Slot, s.step.Number}
	held, taken := r.holders[note.Text]
	same := taken && held.node == own.node && held.session == own.session
	switch {
	case note.Kind == notes.LockReleased && same:
		delete(r.holders, note.Text)
	case note.Kind != notes.LockAcquired || !r.open():
	case taken && !same:
		r.violate(s, fmt.Sprintf("there are two holders: %s acquired %s, which %s has held since step %d",
			s.holderName(own), called("lock", note.Text), s.holderName(held), held.step))
	case !same:
		r.holders[note.Text] = own
	}
}

// struck releases the locks that a node itself held when it goes down: it then knows no
// more about them than any other node.
func (r *exclusion) struck(s *Set) {
	maps.DeleteFunc(r.holders, func(_ string, h lockHolder) bool { return h.node == s.step.Stopped && h.session == 0 })
}

func (s *Set) holderName(h lockHolder) string {
	if h.session == 0 {
		return s.name(h.node)
	}
	return fmt.Sprintf("session %d at %s", h.session, s.name(h.node))
}

// called names a lock, a resource or a job without saying its kind twice: the lock, job 1, lock "/a".
func called(kind, name string) string {
	switch {
	case name == kind:
		return "the " + kind
	case strings.HasPrefix(name, kind+" "):
		return name
	}
	return fmt.Sprintf("%s %q", kind, name)
}

// admission is an access that a resource let in.
type admission struct {
	token uint64
	step  uint64
}

// grant is a token of a lock.
type grant struct {
	lock  string
	token uint64
}

// fencing: a token has one holder, and tokens never fall.
type fencing struct {
	rule
	highest map[string]admission // by resource
	granted map[grant]lockHolder
}

func (r *fencing) noted(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind == notes.LockAcquired && note.Term != 0 && r.open() {
		own, token := lockHolder{node, note.Slot, s.step.Number}, grant{note.Text, note.Term}
		held, known := r.granted[token]
		if !known {
			r.granted[token] = own
		} else if held.node != own.node || held.session != own.session {
			r.violate(s, fmt.Sprintf("%s acquired %s with token %d, the same token that %s got at step %d",
				s.holderName(own), called("lock", note.Text), note.Term, s.holderName(held), held.step))
		}
	}
	if note.Kind != notes.TokenAccepted || !r.open() {
		return
	}
	if before := r.highest[note.Text]; note.Term < before.token {
		r.violate(s, fmt.Sprintf("an earlier holder wrote to %s: %s accepted its token %d, although it had accepted the newer token %d at step %d",
			called("resource", note.Text), s.name(node), note.Term, before.token, before.step))
		return
	}
	r.highest[note.Text] = admission{note.Term, s.step.Number}
}

// occasion is an instant at which a job is due.
type occasion struct {
	job     string
	instant uint64
}

// owed is an occasion that was noted as due, or done.
type owed struct {
	occasion
	due  bool
	at   time.Duration
	done int
	step uint64 // when it was done first
}

// jobs (job): each job is done exactly once.
type jobs struct {
	rule
	all   []owed
	known map[occasion]int // place in all
}

func (r *jobs) noted(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != notes.JobDue && note.Kind != notes.JobDone {
		return
	}
	o := occasion{note.Text, note.Slot}
	at, known := r.known[o]
	if !known {
		at = len(r.all)
		r.known[o] = at
		r.all = append(r.all, owed{occasion: o, at: s.step.Time})
	}
	job := &r.all[at]
	if note.Kind == notes.JobDue {
		job.due = true
		return
	}
	r.finding.Exercised++
	if job.done++; job.done == 1 {
		job.step = s.step.Number
		return
	}
	r.violate(s, fmt.Sprintf("the run of %s that was due at %v took effect twice at %s, first at step %d",
		called("job", o.job), inMilliseconds(o.instant), s.name(node), job.step))
}

func (r *jobs) closed(s *Set) verdict.Verdict { return s.ask(r) }

// owes looks for what is due and was not done.
func (r *jobs) owes() (waits bool, missing string, since time.Duration) {
	for _, job := range r.all {
		if job.due && job.done == 0 {
			return true, fmt.Sprintf("the run of %s that was due at %v had not taken effect", called("job", job.job), inMilliseconds(job.instant)), job.at
		}
	}
	return len(r.all) > 0, "", 0
}

func inMilliseconds(number uint64) time.Duration { return time.Duration(number) * time.Millisecond }
