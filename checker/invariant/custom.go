package invariant

import (
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// customMonitor checks an invariant that a protocol defines itself. It forwards the events that
// nodes report to the protocol's own checking code, a protocols.Watcher.
type customMonitor struct {
	noteMonitor
	watcher protocols.Watcher
}

// customDefinition builds the definition of an invariant for which the protocol supplies its own
// checking code, so that it can be run like the standard invariants.
func customDefinition(i protocols.Invariant) definition {
	e := definition{
		name: i.Name, statement: i.Statement, source: i.Source, topics: []topic{topicCustom},
		newMonitor: func() monitor { return &customMonitor{noteMonitor: readsNotes(i.Notes...), watcher: i.NewWatcher()} },
	}
	if _, isLiveness := i.NewWatcher().(protocols.LivenessWatcher); isLiveness {
		// topicTransactions enables the commitTracker, which knows when the last fault ended.
		e.topics, e.evidence = []topic{topicCustom, topicTransactions}, []Evidence{Faults}
		e.newMonitor = func() monitor {
			return &customLivenessMonitor{customMonitor{noteMonitor: readsNotes(i.Notes...), watcher: i.NewWatcher()}}
		}
	}
	if i.Timed {
		e.evidence = append(e.evidence, Time)
	}
	return e
}

// onNote forwards an event that a node has reported to the protocol's own checking code, and
// records the violation that it finds, if any.
func (m *customMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if !m.usesNote(note.Kind) || m.result.Status == verdict.Violated {
		return
	}
	tested, violation := m.watcher.Observe(protocols.NoteEvent{
		Note: *note, Node: node, Name: s.nodeName(node), Step: s.step.Number, Time: s.step.Time,
	})
	if tested || !violation.IsZero() {
		m.result.Exercised++
	}
	if !violation.IsZero() {
		m.violate(s, violation)
	}
}

func (m *customMonitor) onFault(s *Set) {
	if w, ok := m.watcher.(protocols.StopWatcher); ok && s.step.Stopped != 0 && m.result.Status != verdict.Violated {
		w.ObserveStop(s.step.Stopped)
	}
}

// appendFacts appends to f the whole state of an invariant checker that the protocol itself
// supplies. The model checker compares such lists to decide whether two states are the same.
func (m *customMonitor) appendFacts(f *factList) {
	f.add("own", m.result.Property)
	f.appendValue(m.watcher)
}

// customLivenessMonitor checks a protocol-defined invariant that requires some event to happen
// eventually.
type customLivenessMonitor struct{ customMonitor }

// appendFacts adds the state of a liveness check that a protocol defines to f, the encoding by
// which the model checker tells states apart. It also adds whether any event so far has been
// relevant to the check.
func (m *customLivenessMonitor) appendFacts(f *factList) {
	m.customMonitor.appendFacts(f)
	f.extend(m.result.Exercised > 0)
}

// finalVerdict returns the verdict as if the run ended now. It is a violation if an event that the
// invariant requires is overdue.
func (m *customLivenessMonitor) finalVerdict(s *Set) verdict.Verdict { return s.livenessVerdict(m) }

// pending returns the state of a liveness invariant that the protocol defines itself, of the form
// "event X must eventually happen". If X is required and has not happened yet, `missing` describes
// X and `since` is the time at which X became required. Otherwise `missing` is empty. exercised is
// true if X was required at any time in the run.
func (m *customLivenessMonitor) pending() (exercised bool, missing i18n.Message, since time.Duration) {
	missing, since = m.watcher.(protocols.LivenessWatcher).Pending()
	return m.result.Exercised > 0 || !missing.IsZero(), missing, since
}

// livenessMonitor is the monitor of an invariant that requires some event to happen eventually. The
// event is overdue once the run has been free of faults for long enough.
type livenessMonitor interface {
	monitor
	// pending looks for an event that the liveness invariant requires and that has not happened
	// yet. missing describes that event, or is empty, and since is when it became required.
	// exercised is true if an event was ever required.
	pending() (exercised bool, missing i18n.Message, since time.Duration)
}

// IsCheckedAtEnd reports whether an invariant can be decided only at the end of a run, because it
// is a liveness property or has a time limit. The model checker may be unable to test such an
// invariant, because its executions have no clock and no defined end.
func IsCheckedAtEnd(i protocols.Invariant) bool {
	set, err := NewSet(i)
	return err == nil && (i.Timed || set.IsLiveness(0))
}

// IsLiveness reports whether an invariant requires some event to happen eventually. index is the
// invariant's position among the arguments of NewSet.
func (s *Set) IsLiveness(index int) bool {
	_, ok := s.monitors[index].(livenessMonitor)
	return ok
}

// Pending reports what a liveness invariant is still waiting for. index is the invariant's position
// among the arguments of NewSet. The result `missing` describes the event that has yet to occur,
// and is empty if there is none. The result `exercised` is true if the invariant has waited for an
// event at any time. Both results are zero for a safety invariant, and for an invariant that is
// already violated.
func (s *Set) Pending(index int) (exercised bool, missing i18n.Message) {
	if d, ok := s.monitors[index].(livenessMonitor); ok && d.base().result.Status != verdict.Violated {
		exercised, missing, _ = d.pending()
	}
	return exercised, missing
}

// livenessVerdict returns the verdict on a liveness invariant as if the run ended now. The
// invariant is violated if the faults are long over and an event that it requires has been
// outstanding for the protocol's decisionTimeout. If a fault is active or too recent,
// or if the event is never due, the invariant counts as not tested.
func (s *Set) livenessVerdict(m livenessMonitor) verdict.Verdict {
	f := m.base().result
	if f.Status == verdict.Violated {
		return f
	}
	_, missing, since := m.pending()
	settled, now := s.commits.hasSettled(s)
	switch {
	case !settled || !missing.IsZero() && since == protocols.NeverDue:
		f.Exercised = 0
	case !missing.IsZero() && now >= since+decisionTimeout(s.view.Setup()):
		f.Status, f.Step = verdict.Violated, s.step.Number
		f.Detail = i18n.New("invariant.still-pending", "Time", now, "Pending", missing)
		f.Exercised++
	}
	return f
}
