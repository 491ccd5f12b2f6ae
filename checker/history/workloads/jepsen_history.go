package workloads

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/history/jepsen"
	"quorumlab/protocols/support/maelstrom"
)

// This file writes a recording as a history in Jepsen's form, as Maelstrom keeps it in history.edn.

// WriteHistory writes the requests and faults of a run as a Jepsen history: one event in each line,
// in EDN if asEDN is true and otherwise in JSON. It leaves out the operations of lin-kv, which package
// historyfile writes.
//
// The models for sets and counters in package history are stricter than the workloads in some ways,
// and less strict in others. The file is therefore written so that they reach the same verdict. A
// read of a set has each element once. Of the simultaneous final reads, one that lacks an element
// comes last. The reads of a counter before the final ones, which may be stale, are left out.
func (w Workload) WriteHistory(out io.Writer, recording Recording, faults []history.Fault, asEDN bool) error {
	events := w.clientEvents(w.callsToWrite(w.runChecker(recording)))
	for _, f := range faults {
		// Jepsen records each action of its nemesis twice: when it begins, and when it is done.
		start := jepsen.Event{Time: f.From, Type: "info", Process: jepsen.Keyword("nemesis"), F: jepsen.Keyword("start-" + f.Name), Value: f.Details}
		stop := jepsen.Event{Time: f.To, Type: "info", Process: jepsen.Keyword("nemesis"), F: jepsen.Keyword("stop-" + f.Name)}
		events = append(events, start, start, stop, stop)
	}
	slices.SortStableFunc(events, func(a, b jepsen.Event) int { return cmp.Compare(a.Time, b.Time) })
	if asEDN {
		return jepsen.Write(out, events, (*jepsen.Event).FormatEDN)
	}
	return jepsen.Write(out, events, func(e *jepsen.Event) string { return maelstrom.MustMarshal(e) })
}

// IsCounter reports whether the workload is g-counter or pn-counter.
func (w Workload) IsCounter() bool { return w.Name == "g-counter" || w.Name == "pn-counter" }

// IsSet reports whether the workload is broadcast or g-set.
func (w Workload) IsSet() bool { return w.Name == Broadcast || w.Name == "g-set" }

// callsToWrite returns the calls that belong in a history file, in the order of their invocations.
func (w Workload) callsToWrite(ch *checker) []call {
	calls := slices.Clone(ch.calls)
	switch {
	case w.IsCounter():
		isFinal := ch.finalReads()
		return slices.DeleteFunc(calls, func(c call) bool { return c.hasType("read") && !isFinal[c.ID] })
	case w.IsSet():
		for i := 1; i < len(calls); i++ {
			if before := calls[i-1]; before.Operation == ch.offender && before.Invoke == calls[i].Invoke && before.Session != calls[i].Session {
				calls[i-1], calls[i] = calls[i], before
			}
		}
	}
	return calls
}

// clientEvents returns the invocations and completions of the calls. Of events with equal times, the
// invocations come first, so that the file claims no order that the run did not have. The exception is
// a client's own completion, which must precede its next invocation.
func (w Workload) clientEvents(calls []call) []jepsen.Event {
	var events []jepsen.Event
	completions := make([]*jepsen.Event, len(calls)) // An entry is nil if there is none, or it is in events.
	latest := map[uint64]int{}                       // It holds the index of each client's latest call.
	for i, c := range calls {
		if j, hasCalled := latest[c.Session]; hasCalled && completions[j] != nil && completions[j].Time == c.Invoke {
			events, completions[j] = append(events, *completions[j]), nil
		}
		e := jepsen.Event{Time: c.Invoke, Type: "invoke", Process: c.Session, F: jepsen.Keyword(requestType(c.Operation)), Value: w.requestValue(c), Node: c.Node}
		events, latest[c.Session] = append(events, e), i
		if c.Outcome == history.OK {
			e.Value = w.replyValue(c)
		}
		if c.Return != history.Never {
			e.Time, e.Type, e.Error = c.Return, jepsen.Keyword(c.Outcome), c.Error
			completions[i] = &e
		}
	}
	for _, e := range completions {
		if e != nil {
			events = append(events, *e)
		}
	}
	return events
}

// requestValue returns the value of a call's invocation.
func (w Workload) requestValue(c call) any {
	switch {
	case c.hasType("txn"):
		return transactionValue(c.request["txn"])
	case c.hasType("read"):
		return nil
	case w.IsCounter():
		return jepsen.DecodeValue(c.request["delta"])
	case w.Name == Broadcast:
		return jepsen.DecodeValue(c.request["message"])
	case w.IsSet():
		return jepsen.DecodeValue(c.request["element"])
	}
	return bodyValue(c.In.Text)
}

// replyValue returns the value of a call's successful completion.
func (w Workload) replyValue(c call) any {
	switch {
	case c.hasType("txn"):
		return transactionValue(parseObject(c.Out.Text)["txn"])
	case !w.IsCounter() && !w.IsSet():
		return bodyValue(c.Out.Text)
	case !c.hasType("read"):
		return w.requestValue(c)
	case w.IsCounter():
		return jepsen.DecodeValue(parseObject(c.Out.Text)["value"])
	case w.Name == Broadcast:
		return setValue(parseObject(c.Out.Text)["messages"])
	}
	return setValue(parseObject(c.Out.Text)["value"])
}

// bodyValue returns the fields of a message's body, without those that every message has.
func bodyValue(body string) any {
	fields, _ := jepsen.DecodeValue([]byte(body)).(map[string]any)
	for _, name := range []string{"type", "msg_id", "in_reply_to"} {
		delete(fields, name)
	}
	return fields
}

// transactionValue returns a list of micro-operations, whose functions are keywords as in Elle.
func transactionValue(text json.RawMessage) any {
	steps, _ := jepsen.DecodeValue(text).([]any)
	for _, step := range steps {
		if parts, _ := step.([]any); len(parts) > 0 && (parts[0] == "r" || parts[0] == "w" || parts[0] == "append") {
			parts[0] = jepsen.Keyword(parts[0].(string))
		}
	}
	return steps
}

// setValue returns the elements of a JSON list, without repetitions.
func setValue(text json.RawMessage) []any {
	var all []element
	_ = json.Unmarshal(text, &all) // The workload's checker reports a malformed reply.
	distinct, isListed := []any{}, make(map[element]bool, len(all))
	for _, e := range all {
		if !isListed[e] {
			distinct, isListed[e] = append(distinct, json.RawMessage(e)), true
		}
	}
	return distinct
}
