package nodes

import (
	"cmp"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// DescribeViolation explains how a counterexample path violates the named property, in the same
// words as the simulator's checkers. In the text, "step 3" is the third transition of the path, and
// "step 0" stands for everything that happened before the path's first state. The result is the
// zero Message if there is no explanation beyond the path itself.
func (m *Model) DescribeViolation(path *explore.Path, property string) i18n.Message {
	last := path.States[len(path.Steps)]
	if m.MaxSuffixes() > 0 && m.Expander().Matches(last)>>explore.PropertyIndex(m, property)&1 == 0 {
		if reason := explore.SuffixViolation(m, path, property); !reason.IsZero() {
			return i18n.New("model.violation.in-suffix", "Reason", reason)
		}
		return i18n.Message{}
	}
	if explanation, ok := m.DescribePredicate(path, property); ok {
		return explanation
	}
	if checks := m.config.History; checks != nil {
		if at := slices.IndexFunc(checks.Properties, func(p explore.Property) bool { return p.Name == property }); at >= 0 {
			_, ops := m.History(path)
			return checks.Check(m.setup, ops)[at].Violation
		}
	}
	reason, bits := m.monitors.At(last[len(last)-2]).violation, stepViolationBits
	if at := protocols.IndexOfInvariant(m.config.Protocol.Lab.Invariants, property); at >= 0 {
		reason = m.describeInvariantViolation(path, m.config.Protocol.Lab.Invariants[at])
		bits = cmp.Or(directChecks[property], m.stepRuleBit(property), bitFirstInvariant<<max(0, protocols.IndexOfInvariant(m.invariants, property)))
	} else if failure := m.Failure(path); failure != nil && property == noFailure {
		reason, bits = i18n.New("model.violation.panic", "Node", failure.Node, "Value", failure.WithLocation()), bitPanic
	}
	if first := path.States[0]; !reason.IsZero() && m.monitors.At(first[len(first)-2]).hits&bits != 0 {
		return i18n.New("model.violation.before-start", "Reason", reason)
	}
	return reason
}

// Failure returns the panic, with its stack, of the node that panics at the end of path, a sequence
// of steps found by the model checker. It returns nil if no node panics on the path.
func (m *Model) Failure(path *explore.Path) *sim.Failure {
	if !m.hasPanicked(path.States[len(path.Steps)]) {
		return nil
	}
	failure, _ := m.replayObserved(path, ignoreStep) // Replay reports a path that the simulator cannot repeat.
	return failure
}

// describeInvariantViolation explains how a counterexample from the model checker violates an
// invariant. It replays the counterexample's path in the simulator, and returns the message that
// the invariant's checker reports during the replay.
func (m *Model) describeInvariantViolation(path *explore.Path, violated protocols.Invariant) i18n.Message {
	set, err := invariant.NewSet(violated)
	if err == nil {
		_, err = m.replayObserved(path, set.Observe)
	}
	if err != nil {
		return i18n.Plain(err.Error())
	}
	v := set.Verdicts()[0]
	if directChecks[violated.Name] == bitConservation && v.Step == 0 { // The set has not seen the violation in an explored step.
		sum, _ := m.totalBalance(path.States[len(path.Steps)])
		return i18n.New("model.violation.balances", "Sum", sum, "Initial", m.initialBalance)
	}
	_, pending := set.Pending(0)
	return i18n.First(v.Detail, pending)
}

// OutlineLine is one event in the short summary of a counterexample, which shows only the events
// that matter to the violated property.
type OutlineLine struct {
	// Step is the number of the counterexample's step in which the event happened, or 0 if it
	// happened before the search began.
	Step int `json:"step"`
	// Text describes the event.
	Text i18n.Message `json:"text"`
}

// Outline summarizes a counterexample to the named property. It lists the faults, the timeouts, the
// clients' operations and the nodes' important events, such as winning an election, but not the
// messages.
//
// A search can start from a state that a simulation has reached. If the violation involves
// something from that simulation, the summary begins with the simulation's last two important
// events.
func (m *Model) Outline(path *explore.Path, property string) (lines []OutlineLine) {
	events, err := m.Events(path, property)
	if err != nil {
		return nil
	}
	if before := events[0]; len(before) > 0 && slices.Contains(m.DescribeViolation(path, property).Steps(), 0) {
		for _, text := range before[max(len(before)-2, 0):] {
			lines = append(lines, OutlineLine{0, text})
		}
	}
	for i, label := range path.Steps {
		for _, text := range append([]i18n.Message{m.outlineStep(label)}, events[i+1]...) {
			if !text.IsZero() {
				lines = append(lines, OutlineLine{i + 1, text})
			}
		}
	}
	if last := len(path.Steps); len(lines) > 0 && lines[len(lines)-1].Step != last {
		lines = append(lines, OutlineLine{last, i18n.New("model.outline.routine")})
	}
	return lines
}

// outlineNotes lists the kinds of note that the summary of a counterexample always shows, whichever
// property is violated. A note is a milestone that a node reports, such as becoming leader.
var outlineNotes = []protocols.NoteKind{protocols.Leading, protocols.Decided, protocols.LockAcquired, protocols.LockReleased}

// Events replays the counterexample path, and describes the events that its summary should
// show. These are the returns of client operations, and the important events that nodes report,
// such as becoming leader. Which events are important depends in part on the violated property.
// Element i of the result holds the events of step i, and element 0 those before the search began.
func (m *Model) Events(path *explore.Path, property string) ([][]i18n.Message, error) {
	set, err := invariant.NewSet(slices.DeleteFunc(slices.Clone(m.invariants), func(i protocols.Invariant) bool { return i.Name != property })...)
	if err != nil {
		return nil, err
	}
	events := make([][]i18n.Message, len(path.Steps)+1)
	_, err = m.replayObserved(path, func(w *sim.World, step *sim.Step) {
		set.Observe(w, step)
		add := func(text i18n.Message) { events[step.Number] = append(events[step.Number], text) }
		if step.Client.Returned && step.Number > 0 {
			add(m.narrator.Client(&step.Client))
		}
		_, boots := step.Event.(protocols.Recovered) // A booting node only repeats what is on its disk.
		for _, effect := range step.Effects {
			note, ok := effect.(protocols.Note)
			if !ok || note.Kind == protocols.TxnStarted {
				continue
			}
			if set.UsesNote(note.Kind) || step.Number > 0 && !boots && slices.Contains(outlineNotes, note.Kind) {
				text := m.narrator.NodeNote(step.Node, &note)
				if received, ok := step.Event.(protocols.Received); ok {
					text = i18n.New("model.outline.caused-by", "Event", text, "Sender", m.name(received.From))
				}
				add(text)
			}
		}
	})
	return events, err
}

// outlineStep describes a step in a few words, for the summary of a counterexample. It returns the
// zero Message for a step that summaries omit, such as a message delivery.
func (m *Model) outlineStep(label explore.Label) i18n.Message {
	node, _, c := operands(label)
	switch {
	case completesInFlight(label):
		return i18n.Message{}
	case label.Kind() == kindFire:
		return m.narrator.Timeout(protocols.NodeID(node), m.timers.At(c))
	case label.Kind() == kindCrash:
		return i18n.Clauses(i18n.New("model.step.crash", "Node", m.name(protocols.NodeID(node))), m.describeLostPackets(lostPackets(c)))
	}
	return m.DescribeStep(label)
}
