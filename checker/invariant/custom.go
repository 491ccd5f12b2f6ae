package invariant

import (
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// customMonitor checks an invariant that a protocol defines itself, by passing notes to the
// invariant's watcher.
type customMonitor struct {
	baseMonitor
	// noteKinds lists the kinds of note that the watcher receives.
	noteKinds []protocols.NoteKind
	watcher   protocols.Watcher
}

// customDefinition returns the definition of an invariant that has its own watcher.
func customDefinition(i protocols.Invariant) definition {
	e := definition{
		name: i.Name, statement: i.Statement, source: i.Source, topics: topicList{topicCustom},
		newMonitor: func() monitor { return &customMonitor{noteKinds: i.Notes, watcher: i.NewWatcher()} },
	}
	if _, isLiveness := i.NewWatcher().(protocols.LivenessWatcher); isLiveness {
		// topicTransactions enables the commitTracker, which knows when the last fault ended.
		e.topics, e.evidence = topicList{topicCustom, topicTransactions}, evidenceList{Faults}
		e.newMonitor = func() monitor {
			return &customLivenessMonitor{customMonitor{noteKinds: i.Notes, watcher: i.NewWatcher()}}
		}
	}
	if i.Timed {
		e.evidence = append(e.evidence, Time)
	}
	return e
}

// usesNote reports whether the watcher receives notes of the given kind.
func (r *customMonitor) usesNote(kind protocols.NoteKind) bool {
	return slices.Contains(r.noteKinds, kind)
}

// onNote passes a note to the watcher, and records the violation that the watcher reports, if any.
func (r *customMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if !r.usesNote(note.Kind) || r.result.Status == verdict.Violated {
		return
	}
	tested, violation := r.watcher.Observe(protocols.NoteEvent{
		Note: *note, Node: node, Name: s.nodeName(node), Step: s.step.Number, Time: s.step.Time,
	})
	if tested || !violation.IsZero() {
		r.result.Exercised++
	}
	if !violation.IsZero() {
		r.violate(s, violation)
	}
}

// appendFacts adds the whole state of the watcher to f.
func (r *customMonitor) appendFacts(f *factList) {
	f.add("own", r.result.Property)
	f.appendValue(r.watcher)
}

// customLivenessMonitor is a customMonitor whose watcher is a protocols.LivenessWatcher.
type customLivenessMonitor struct{ customMonitor }

// appendFacts adds the watcher's state, and whether the invariant has been exercised, to f.
func (r *customLivenessMonitor) appendFacts(f *factList) {
	r.customMonitor.appendFacts(f)
	f.extend(r.result.Exercised > 0)
}

// finalVerdict reports a violation if the watcher still waits for an event that is overdue.
func (r *customLivenessMonitor) finalVerdict(s *Set) verdict.Verdict { return s.livenessVerdict(r) }

// pending implements livenessMonitor by querying the watcher.
func (r *customLivenessMonitor) pending() (exercised bool, missing i18n.Message, since time.Duration) {
	missing, since = r.watcher.(protocols.LivenessWatcher).Pending()
	return r.result.Exercised > 0 || !missing.IsZero(), missing, since
}

// livenessMonitor is the monitor of an invariant that requires some event to happen eventually. The
// event is overdue once the run has been free of faults for long enough.
type livenessMonitor interface {
	monitor
	// pending describes an event that the invariant still waits for, and the time since which it
	// has waited. missing is empty if there is none. exercised is true if it ever waited for one.
	pending() (exercised bool, missing i18n.Message, since time.Duration)
}

// IsCheckedAtEnd reports whether an invariant is a liveness property or has a time limit. A run
// that has no time or no end, as in the model checker, may never exercise such an invariant.
func IsCheckedAtEnd(i protocols.Invariant) bool {
	set, err := NewSet(i)
	return err == nil && (i.Timed || set.IsLiveness(0))
}

// IsLiveness reports whether the invariant at the given index, in the order given to NewSet,
// requires some event to happen eventually.
func (s *Set) IsLiveness(index int) bool {
	_, ok := s.monitors[index].(livenessMonitor)
	return ok
}

// Pending describes an event that the liveness invariant at the given index still waits for, so
// that the invariant is violated if nothing more happens. missing is empty if there is no such
// event. exercised is true if the invariant ever waited for one. Both results are zero for a
// safety invariant, and for an invariant that is already violated.
func (s *Set) Pending(index int) (exercised bool, missing i18n.Message) {
	if d, ok := s.monitors[index].(livenessMonitor); ok && d.base().result.Status != verdict.Violated {
		exercised, missing, _ = d.pending()
	}
	return exercised, missing
}

// livenessVerdict returns the verdict on a liveness invariant as if the run ended now. The
// invariant is violated if the cluster has settled and an event has been pending for
// minSettleTicks. If the cluster has not settled, the invariant counts as not exercised.
func (s *Set) livenessVerdict(d livenessMonitor) verdict.Verdict {
	f := d.base().result
	if f.Status == verdict.Violated {
		return f
	}
	_, missing, since := d.pending()
	settled, now := s.commits.hasSettled(s)
	switch {
	case !settled:
		f.Exercised = 0
	case !missing.IsZero() && now >= since+minSettleTicks*s.view.Setup().Tick:
		f.Status, f.Step = verdict.Violated, s.step.Number
		f.Detail = i18n.New("invariant.still-pending", "Time", now, "Pending", missing)
		f.Exercised++
	}
	return f
}
