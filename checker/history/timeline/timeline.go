// Package timeline explains a short history of registers to a student: in sentences, and as a picture with a line
// for each client and a bar for each operation. The picture shows the order that proves linearizability, or marks
// the operations that refute it.
package timeline

import (
	"cmp"
	"maps"
	"slices"
	"unicode"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Timeline is a classified history.
type Timeline struct {
	// History holds the operations.
	History history.History
	// Initial holds the keys' initial values.
	Initial map[string]history.Value
	// Classification is the result of history.Classify.
	*history.Classification
}

// Finding says whether the history satisfies one consistency model.
type Finding struct {
	// Status is the verdict.
	Status verdict.Status
	// Claim gives the verdict in a sentence.
	Claim i18n.Message
	// Reason gives the order that proves it, or the operations that refute it. It may be empty.
	Reason i18n.Message
}

// Findings returns the verdicts on linearizability, sequential consistency and causal consistency.
func (t *Timeline) Findings() []Finding {
	finding := func(model string, r *history.Result) Finding {
		f := Finding{Status: r.Status, Reason: r.Explanation}
		f.Claim = i18n.New("history.classified."+string(r.Status), "Model", i18n.New("history.classified."+model))
		if r.Status == verdict.Holds && len(r.Order) > 0 {
			f.Reason = i18n.New("history.classified.order."+model, "Order", t.describeOrder(r.Order))
		}
		return f
	}
	findings := []Finding{finding("linearizable", &t.Linearizable), finding("sequential", &t.Sequential), finding("causal", &t.Causal)}
	for i := 1; i < len(findings); i++ {
		if findings[i-1].Status == verdict.Holds {
			findings[i].Reason = i18n.Message{} // The stronger model implies it.
		}
	}
	if findings[1].Status == verdict.Violated && findings[2].Status == verdict.Holds {
		findings[2].Reason = i18n.New("history.classified.own-orders")
	}
	return findings
}

// Assumptions says from which values the keys start. It is empty if all start absent.
func (t *Timeline) Assumptions() i18n.Message {
	var values []string
	for _, key := range slices.Sorted(maps.Keys(t.Initial)) {
		values = append(values, key+"="+valueText(t.Initial[key]))
	}
	if values == nil {
		return i18n.Message{}
	}
	return i18n.New("history.classified.initial", "Values", i18n.List(values...))
}

// describeOrder lists the operations with the given IDs, each with its client.
func (t *Timeline) describeOrder(ids []int) i18n.Message {
	var parts []i18n.Message
	for _, id := range ids {
		op := t.History.WithID(id)
		parts = append(parts, i18n.New("history.classified.operation", "Operation", label(op), "Client", op.ClientName()))
	}
	return i18n.List(parts...)
}

// label returns an operation in Tanenbaum's notation, such as "W(x)1".
func label(op *history.Operation) string {
	key := cmp.Or(shorten(op.Key), "x")
	switch {
	case op.Kind == history.CAS && op.Found.Present:
		return "CAS(" + key + "," + valueText(op.Expected) + "," + valueText(op.In) + ")false:" + valueText(op.Found)
	case op.Kind == history.CAS && op.Outcome == history.OK && !op.Swapped:
		return "CAS(" + key + "," + valueText(op.Expected) + "," + valueText(op.In) + ")false"
	case op.Kind == history.CAS:
		return "CAS(" + key + "," + valueText(op.Expected) + "," + valueText(op.In) + ")"
	case op.Kind == history.Enqueue:
		return key + ".enq(" + valueText(op.In) + ")"
	case op.Kind == history.Dequeue && op.Outcome == history.OK:
		return key + ".deq(" + valueText(op.Out) + ")"
	case op.Kind == history.Dequeue:
		return key + ".deq(?)"
	case op.Kind == history.Append:
		return "A(" + key + ")" + valueText(op.In)
	case op.Kind == history.Write:
		return "W(" + key + ")" + valueText(op.In)
	case op.Outcome != history.OK:
		return "R(" + key + ")?"
	}
	return "R(" + key + ")" + valueText(op.Out)
}

// valueText returns a value as it is written in a label.
func valueText(v history.Value) string {
	if !v.Present {
		return "NIL"
	}
	return shorten(v.Text)
}

// shorten returns the beginning of a key or value, without characters that a terminal would obey.
func shorten(text string) string {
	const maxRunes = 12
	runes := []rune(text)
	for i, r := range runes {
		if !unicode.IsGraphic(r) {
			runes[i] = unicode.ReplacementChar
		}
	}
	if len(runes) > maxRunes {
		return string(runes[:maxRunes-1]) + "…"
	}
	return string(runes)
}
