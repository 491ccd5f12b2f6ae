package historyfile

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/jepsen"
	"quorumlab/protocols/support/lazyregexp"
)

// EncodeTransactionsEDN writes a history of the model append, rw-register or set as Jepsen's
// history.edn, which Elle can read. It returns an error if two operations of one client overlap,
// which that format cannot express.
func EncodeTransactionsEDN(w io.Writer, ops history.History, model history.Model) error {
	events, err := transactionEvents(ops, model)
	if err != nil {
		return err
	}
	return jepsen.Write(w, events, (*jepsen.Event).FormatEDN)
}

// transactionEvents returns the invocations and completions in order. At equal times the invocations
// come first, because such operations are concurrent, unless they follow their own client's completion.
func transactionEvents(ops history.History, model history.Model) ([]jepsen.Event, error) {
	type rankedEvent struct {
		jepsen.Event
		// rank orders the events that have equal times.
		rank int
	}
	var ranked []rankedEvent
	latest := map[uint64]rankedEvent{} // It holds each client's latest completion.
	byInvocation := func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) }
	for _, op := range slices.SortedStableFunc(slices.Values(ops), byInvocation) {
		invoked := rankedEvent{Time: op.Invoke, Type: "invoke", Process: op.Session}
		invoked.F, invoked.Value = transactionValue(&op, model, false)
		if previous, hasCalled := latest[op.Session]; hasCalled && previous.Time > op.Invoke {
			return nil, fmt.Errorf("client %d has overlapping operations, which EDN cannot express; write a .jsonl file", op.Session)
		} else if hasCalled && previous.Time == op.Invoke {
			invoked.rank = previous.rank + 1
		}
		completed := invoked
		completed.Time, completed.Type, completed.Error, completed.rank = op.Return, jepsen.Keyword(op.Outcome), op.Error, invoked.rank+1
		_, completed.Value = transactionValue(&op, model, op.Outcome == history.OK)
		if ranked, latest[op.Session] = append(ranked, invoked), completed; op.Return != history.Never {
			ranked = append(ranked, completed)
		}
	}
	slices.SortStableFunc(ranked, func(a, b rankedEvent) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.rank, b.rank)) })
	events := make([]jepsen.Event, len(ranked))
	for i := range ranked {
		events[i] = ranked[i].Event
	}
	return events, nil
}

// transactionValue returns the fields f and value of one of op's events. The results of reads are nil
// unless hasResults is true.
func transactionValue(op *history.Operation, model history.Model, hasResults bool) (jepsen.Keyword, any) {
	var steps []any
	for _, step := range op.MicroOps {
		f, value := microOpValue(step, model, hasResults)
		switch {
		case model.Name != "set":
			steps = append(steps, []any{f, typedKey(step.Key), value})
		case step.Key == "":
			return f, value
		default:
			return f, []any{typedKey(step.Key), value}
		}
	}
	return "txn", steps
}

// microOpValue returns the function of a read or write, and its result or argument.
func microOpValue(step history.MicroOp, model history.Model, hasResult bool) (jepsen.Keyword, any) {
	read, write := jepsen.Keyword("r"), jepsen.Keyword(writeFunctions(model.Name)[0])
	if model.Name == "set" {
		read, write = "read", "add"
	}
	switch isRegister := model.Name == "rw-register"; {
	case !step.Read:
		return write, typedValue(step.In)
	case !hasResult || isRegister && len(step.Out) == 0:
		return read, nil
	case isRegister:
		return read, typedValue(step.Out[0])
	}
	elements := make([]any, len(step.Out))
	for i, text := range step.Out {
		elements[i] = typedValue(text)
	}
	return read, elements
}

// keywordName matches the texts that can follow the colon of a keyword.
var keywordName = lazyregexp.New(`^[A-Za-z][A-Za-z0-9_-]*$`)

// typedKey is like typedValue for a key. A history keeps the key :x without its colon.
func typedKey(text string) any {
	if keywordName().MatchString(text) {
		return jepsen.Keyword(text)
	} else if strings.HasPrefix(text, ":") {
		return text
	}
	return typedValue(text)
}

// typedValue returns a value as an integer or a keyword if it looks like one, and otherwise as a
// string. A history keeps only the texts of its values.
func typedValue(text string) any {
	if number, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(number, 10) == text {
		return number
	} else if name, hasColon := strings.CutPrefix(text, ":"); hasColon && keywordName().MatchString(name) {
		return jepsen.Keyword(name)
	}
	return text
}
