package historyfile

import (
	"bufio"
	"encoding/json"
	"io"

	"quorumlab/checker/history"
)

// These constants give the name and version of quorumlab's own format for history files. They
// appear in a file's first line.
const (
	formatName    = "quorumlab-history"
	formatVersion = 2
)

// headerJSON is the first line of a history file in quorumlab's own format.
type headerJSON struct {
	Format     string `json:"format"`
	Version    int    `json:"version"`
	Operations int    `json:"operations"`
}

// eventJSON is one line of a history file in quorumlab's own JSON format, other than the header
// line. It holds a fault, or a client operation with both its invocation and its outcome. Process,
// Type, F and Value are named as in Jepsen's histories.
type eventJSON struct {
	Process any    `json:"process"`
	Client  string `json:"client,omitempty"`
	Node    string `json:"node,omitempty"`
	// Tried names the nodes of the attempts before the one at Node.
	Tried []string `json:"tried,omitempty"`
	// Side names the side of a network partition that the client was on.
	Side string          `json:"side,omitempty"`
	Type history.Outcome `json:"type"`
	// F is the kind of operation, such as read or write.
	F       history.Kind `json:"f"`
	Key     *string      `json:"key,omitempty"`
	Value   any          `json:"value"`
	Refused bool         `json:"refused,omitempty"`
	// Found is the value that a refused cas has found, if its response names one.
	Found *string `json:"found,omitempty"`
	// Invoke and Return are the times at which the operation began and ended.
	Invoke int64  `json:"invoke"`
	Return *int64 `json:"return"`
	Error  string `json:"error,omitempty"`
}

// transferJSON holds the details of a bank transfer in a history file, where it is the field
// "value" of the operation.
type transferJSON struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Amount int64  `json:"amount"`
	// Look is a third account that the transfer reads, or "".
	Look string `json:"look,omitempty"`
	// Found is the balance that the transfer read from a third account, or nil.
	Found *string `json:"found,omitempty"`
}

// Encode writes ops to w, in order and followed by faults, in the JSON format described in the
// package comment. Every write within a transaction is encoded as an append to a list. Encode
// returns an error if the history is invalid or writing fails.
func Encode(w io.Writer, ops history.History, faults ...history.Fault) error {
	return encode(w, ops, faults, toEvent)
}

// EncodeTransactions is like [Encode] for a history of the model append, rw-register or set. It
// writes the operations of that model, so that the file can be checked against it.
func EncodeTransactions(w io.Writer, ops history.History, model history.Model) error {
	return encode(w, ops, nil, func(o *history.Operation) eventJSON {
		event, steps := toEvent(o), microOpsJSON(o)
		switch model.Name {
		case "set":
			event.F, event.Key, event.Value = "add", &o.MicroOps[0].Key, steps[0][2]
			if o.MicroOps[0].Read {
				event.F = history.Read
			}
		case "rw-register":
			for i, step := range o.MicroOps {
				if steps[i][2] = nil; !step.Read {
					steps[i][0], steps[i][2] = "w", step.In
				} else if len(step.Out) > 0 {
					steps[i][2] = step.Out[0]
				}
			}
			event.Value = steps
		}
		return event
	})
}

// encode writes a history file, in which toLine gives the line of each operation.
func encode(w io.Writer, ops history.History, faults []history.Fault, toLine func(*history.Operation) eventJSON) error {
	if err := ops.Validate(); err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(headerJSON{formatName, formatVersion, len(ops)}); err != nil {
		return err
	}
	for i := range ops {
		if err := encoder.Encode(toLine(&ops[i])); err != nil {
			return err
		}
	}
	for _, f := range faults {
		event := eventJSON{Process: nemesis, Type: history.Info, F: history.Kind(f.Name), Invoke: f.From, Return: &f.To}
		if f.Details != "" {
			event.Value = f.Details
		}
		if err := encoder.Encode(event); err != nil {
			return err
		}
	}
	return out.Flush()
}

// toEvent converts an operation to its line in a JSON history file.
func toEvent(o *history.Operation) eventJSON {
	event := eventJSON{
		Process: o.Session, Client: o.Client, Node: o.Node, Tried: o.Tried, Side: o.Side, Type: o.Outcome, F: o.Kind, Key: &o.Key,
		Invoke: o.Invoke, Error: o.Error,
	}
	switch o.Kind {
	case history.Read, history.Dequeue, history.Acquire:
		event.Value = textOrNil(o.Out)
	case history.Write, history.Append, history.Enqueue:
		event.Value = textOrNil(o.In)
	case history.CAS:
		event.Value = [...]*string{textOrNil(o.Expected), textOrNil(o.In)}
	case history.Transfer:
		event.Key, event.Value = nil, transferJSON{o.Key, o.To, o.Amount, o.ReadKey, textOrNil(o.Out)}
	case history.Txn:
		event.Key, event.F, event.Value = nil, "txn", microOpsJSON(o)
	}
	if (o.Kind == history.CAS || o.Kind == history.Transfer) && o.Outcome == history.OK && !o.Swapped {
		event.Type, event.Refused, event.Found = history.Fail, true, textOrNil(o.Found)
	}
	if o.Return != history.Never {
		event.Return = &o.Return
	}
	return event
}

// microOpsJSON returns the micro-operations of a transaction as triples of function, key and value.
func microOpsJSON(o *history.Operation) [][3]any {
	steps := make([][3]any, 0, len(o.MicroOps))
	for _, step := range o.MicroOps {
		switch {
		case !step.Read:
			steps = append(steps, [3]any{"append", step.Key, step.In})
		case o.Outcome == history.OK:
			steps = append(steps, [3]any{"r", step.Key, append([]string{}, step.Out...)})
		default:
			steps = append(steps, [3]any{"r", step.Key, nil})
		}
	}
	return steps
}

// textOrNil returns a Value's JSON form: a string or null.
func textOrNil(v history.Value) *string {
	if !v.Present {
		return nil
	}
	return &v.Text
}
