package history

import (
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
)

// explainer explains why the history of one object is not linearizable. Each of its methods that
// is named after an anomaly returns an explanation if the history shows that anomaly, and the
// empty message otherwise. An explanation states only facts of the history.
type explainer struct {
	// ops holds all operations on the key, or group of keys, that is not linearizable.
	ops History
	// counterexample is a small subset of the operations that is enough to prove the violation.
	counterexample History
	// offender is the first operation whose response no linearization explains.
	offender *Operation
	// key is the key on which linearizability is violated, for use in explanations. It is "" if the
	// history has only one key.
	key string
	// clock is the unit of the times in ops.
	clock Clock
}

// explain says in words why the history is not linearizable. It names the most specific well-known
// anomaly that fits, such as a stale read. If none fits, it lists the operations of the
// counterexample.
func (e *explainer) explain() i18n.Message {
	var specific i18n.Message
	observed, observes := e.offender.observedValue()
	switch {
	case e.offender.Kind == Dequeue && e.offender.Out.Present:
		specific = e.invalidDequeue()
	case e.offender.Kind == Release:
		specific = e.releaseWithoutAcquire()
	case e.offender.Kind == Acquire:
		specific = e.invalidAcquire()
	case spansKeys(e.ops) || !observes:
		// The remaining anomalies assume an observed value of a single key.
	case hasAppend(e.counterexample):
		specific = e.lostAppend(observed)
	default:
		specific = i18n.First(e.unwrittenValue(observed), e.futureRead(observed), e.staleRead(observed),
			e.readOlderThanEarlierRead(observed), e.revertedValue(observed))
	}
	return withDistinctTimes(i18n.First(specific, e.listCounterexample()))
}

// event returns a clause that says what op did and when, such as "B got 1 for x at 7.0 s".
func (e *explainer) event(op *Operation) i18n.Message {
	return describeEvent(op, e.key, e.clock.when(op))
}

// listCounterexample returns the fallback explanation of a linearizability violation, for when no
// well-known anomaly fits. It lists the last few operations of the counterexample with their exact
// intervals.
func (e *explainer) listCounterexample() i18n.Message {
	const maxListed = 6
	var others []i18n.Message
	for i := range e.counterexample {
		if op := &e.counterexample[i]; op.ID != e.offender.ID {
			others = append(others, i18n.New("history.timed-label", "Label", label(op), "When", e.clock.interval(op)))
		}
	}
	event := describeEvent(e.offender, e.key, e.clock.interval(e.offender))
	if len(others) == 0 {
		return i18n.New("history.linearizable.impossible", "Event", event)
	}
	if omitted := len(others) - maxListed; omitted > 0 {
		others = append([]i18n.Message{i18n.New("history.earlier-operations", "Count", omitted)}, others[omitted:]...)
	}
	return i18n.New("history.linearizable.no-order", "Event", event, "Others", i18n.Clauses(others...))
}

// writersOf returns the operations that wrote v or may have written it.
func writersOf(ops History, v Value) History {
	return ops.filter(func(op *Operation) bool { return op.MayWrite() && op.In == v })
}

// unwrittenValue explains a linearizability violation in which an operation observed a value that
// no client wrote, or whose only write failed. It returns the empty message if that is not what
// happened.
func (e *explainer) unwrittenValue(observed Value) i18n.Message {
	if !observed.Present || len(writersOf(e.ops, observed)) > 0 {
		return i18n.Message{}
	}
	for i := range e.ops {
		if op := &e.ops[i]; op.Outcome == Fail && op.Kind != Read && op.In == observed {
			return i18n.New("history.linearizable.failed-write", "Event", e.event(e.offender),
				"Writer", op.ClientName(), "Value", observed.describe(), "At", e.clock.at(op.Return), "Error", op.Error)
		}
	}
	return i18n.New("history.unwritten-value", "Event", e.event(e.offender))
}

// futureRead explains a linearizability violation in which an operation observed a value before any
// write of that value had begun. It returns the empty message if that is not what happened.
func (e *explainer) futureRead(observed Value) i18n.Message {
	if !observed.Present {
		return i18n.Message{}
	}
	var first *Operation
	for _, w := range writersOf(e.ops, observed) {
		switch {
		case w.ID == e.offender.ID:
		case w.Invoke <= e.offender.Return:
			return i18n.Message{}
		case first == nil || w.Invoke < first.Invoke:
			first = &w
		}
	}
	if first == nil {
		return i18n.Message{}
	}
	return i18n.New("history.linearizable.future-read", "Event", e.event(e.offender),
		"Writer", first.ClientName(), "Value", observed.describe(), "At", e.clock.at(first.Invoke))
}

// writtenBefore reports whether all writes of the value v had succeeded before op was invoked,
// which is trivially so for an initial value. It ignores writes that began too late to be seen by
// e.offender, the operation that violates linearizability.
func (e *explainer) writtenBefore(v Value, op *Operation) bool {
	return !slices.ContainsFunc(writersOf(e.ops, v), func(w Operation) bool {
		return w.Invoke <= e.offender.Return && (w.Outcome != OK || w.Return >= op.Invoke)
	})
}

// staleRead explains a linearizability violation in which an operation observed a value that a
// completed write had already replaced. For a CAS, the anomaly is called a lost update. It returns
// the empty message if that is not what happened.
func (e *explainer) staleRead(observed Value) i18n.Message {
	for i := range e.counterexample {
		w := &e.counterexample[i]
		v, writes := w.writtenValue()
		if !writes || v == observed || w.Outcome != OK || w.Return >= e.offender.Invoke || !e.writtenBefore(observed, w) {
			continue
		}
		if w.isInitialWrite() {
			return i18n.New("history.linearizable.missed-initial-value", "Event", e.event(e.offender), "Value", v.describe())
		}
		write := i18n.New("history.write-by", "Writer", w.ClientName(), "Value", v.describe())
		if !v.Present {
			write = i18n.New("history.delete-by", "Writer", w.ClientName())
		}
		if e.offender.Kind == CAS {
			return i18n.New("history.linearizable.lost-update", "Event", e.event(e.offender), "Write", write, "At", e.clock.at(w.Return))
		}
		return i18n.New("history.linearizable.stale-read", "Event", e.event(e.offender), "Write", write, "At", e.clock.at(w.Return))
	}
	return i18n.Message{}
}

// readOlderThanEarlierRead explains a linearizability violation in which a read went back in time:
// the value that it returned, observed, is older than the value returned by an earlier, completed
// read. The result is the empty message if there is no such earlier read.
func (e *explainer) readOlderThanEarlierRead(observed Value) i18n.Message {
	for i := range e.counterexample {
		r := &e.counterexample[i]
		v, observes := r.observedValue()
		if !observes || r.Outcome != OK || v == observed || r.Return >= e.offender.Invoke || !v.Present {
			continue
		}
		writers := writersOf(e.ops, v)
		if len(writers) > 0 && !slices.ContainsFunc(writers, func(w Operation) bool { return !e.writtenBefore(observed, &w) }) {
			return i18n.New("history.linearizable.newer-value-read", "Event", e.event(e.offender),
				"Reader", r.ClientName(), "Value", v.describe(), "At", e.clock.at(r.Return))
		}
	}
	return i18n.Message{}
}

// revertedValue explains a linearizability violation in which a value came back: clients saw A,
// then B, then A again, although A was written at most once. The argument is A. It returns the
// empty message if that is not what happened.
func (e *explainer) revertedValue(observed Value) i18n.Message {
	if len(writersOf(e.ops, observed)) > 1 {
		return i18n.Message{}
	}
	for _, a := range e.counterexample {
		if v, observes := a.observedValue(); !observes || v != observed || a.Outcome != OK || a.ID == e.offender.ID {
			continue
		}
		for _, b := range e.counterexample {
			v, observes := b.observedValue()
			if observes && b.Outcome == OK && v != observed && a.Return < b.Invoke && b.Return < e.offender.Invoke {
				return i18n.New("history.linearizable.reverted-value", "Event", e.event(e.offender),
					"Value", observed.describeState(), "First", e.event(&a), "Second", e.event(&b))
			}
		}
	}
	return i18n.Message{}
}

// lostAppend explains a linearizability violation in which an append was lost. The value that an
// operation observed lacks an element whose append had already completed, and no write can have
// overwritten the key in between. lostAppend returns the empty message if that is not what
// happened.
func (e *explainer) lostAppend(observed Value) i18n.Message {
	for _, a := range e.counterexample {
		if a.Kind != Append || a.Outcome != OK || a.Return >= e.offender.Invoke || strings.Contains(observed.Text, a.In.Text) {
			continue
		}
		if !slices.ContainsFunc(e.counterexample, func(w Operation) bool {
			return w.MayWrite() && (w.Outcome != OK || w.Return >= a.Invoke)
		}) {
			return i18n.New("history.linearizable.lost-append", "Event", e.event(e.offender),
				"Writer", a.ClientName(), "Value", a.In.describe(), "At", e.clock.at(a.Return))
		}
	}
	return i18n.Message{}
}

// invalidDequeue explains a linearizability violation in which the dequeued element was never
// enqueued, was enqueued only later, or had already been dequeued. It returns the empty message if
// that is not what happened.
func (e *explainer) invalidDequeue() i18n.Message {
	var enqueues, dequeues []*Operation
	for i := range e.ops {
		switch op := &e.ops[i]; {
		case op.ID == e.offender.ID || elementOf(op) != e.offender.Out.Text:
		case op.Kind == Enqueue && op.Outcome != Fail:
			enqueues = append(enqueues, op)
		case op.Kind == Dequeue && op.Outcome == OK && op.Out.Present && op.Return < e.offender.Return:
			dequeues = append(dequeues, op)
		}
	}
	event := e.event(e.offender)
	switch {
	case len(enqueues) == 0:
		return i18n.New("history.queue.never-enqueued", "Event", event)
	case len(enqueues) == 1 && enqueues[0].Invoke > e.offender.Return:
		return i18n.New("history.queue.enqueued-later", "Event", event,
			"Writer", enqueues[0].ClientName(), "At", e.clock.at(enqueues[0].Invoke))
	case len(enqueues) == 1 && len(dequeues) > 0:
		return i18n.New("history.queue.duplicate", "Event", event, "Earlier", e.event(dequeues[0]))
	}
	return i18n.Message{}
}

// releaseWithoutAcquire explains a linearizability violation in which a session released a lock
// that it had never acquired. It returns the empty message if that is not what happened.
func (e *explainer) releaseWithoutAcquire() i18n.Message {
	if slices.ContainsFunc(e.ops, func(op Operation) bool {
		return op.Kind == Acquire && op.Outcome != Fail && op.Session == e.offender.Session && op.Invoke <= e.offender.Return
	}) {
		return i18n.Message{}
	}
	return i18n.New("history.lock.never-acquired", "Event", e.event(e.offender))
}

// invalidAcquire explains a linearizability violation in which a client acquired a lock that was
// still held, or got a lower fencing token than an earlier holder. It returns the empty message if
// that is not what happened.
func (e *explainer) invalidAcquire() i18n.Message {
	for _, earlier := range e.counterexample {
		if earlier.Kind != Acquire || earlier.Outcome != OK || earlier.Return >= e.offender.Invoke {
			continue
		}
		event, holder, at := e.event(e.offender), earlier.ClientName(), e.clock.at(earlier.Return)
		if earlier.Out.Present && e.offender.Out.Present && parseToken(earlier.Out) > parseToken(e.offender.Out) {
			return i18n.New("history.lock.token-decreased", "Event", event, "Holder", holder, "Token", earlier.Out.Text, "At", at)
		}
		if !slices.ContainsFunc(e.ops, func(op Operation) bool {
			return op.Kind == Release && op.Outcome != Fail && op.Session == earlier.Session &&
				op.Invoke <= e.offender.Return && op.Return >= earlier.Invoke
		}) {
			return i18n.New("history.lock.still-held", "Event", event, "Holder", holder, "At", at)
		}
	}
	return i18n.Message{}
}
