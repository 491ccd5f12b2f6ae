package history

import (
	"bufio"
	"encoding/json"
	"io"
)

const (
	formatName    = "quorumlab-history"
	formatVersion = 2
)

// headerJSON is the first line of what Encode writes.
type headerJSON struct {
	Format     string `json:"format"`
	Version    int    `json:"version"`
	Operations int    `json:"operations"`
}

// eventJSON is an operation from its invocation to its return, or a fault.
type eventJSON struct {
	Process any     `json:"process"`
	Client  string  `json:"client,omitempty"`
	Node    string  `json:"node,omitempty"`
	Side    string  `json:"side,omitempty"`
	Type    Outcome `json:"type"`
	F       Kind    `json:"f"`
	Key     *string `json:"key,omitempty"`
	Value   any     `json:"value"`
	Refused bool    `json:"refused,omitempty"`
	Invoke  int64   `json:"invoke"`
	Return  *int64  `json:"return"`
	Error   string  `json:"error,omitempty"`
}

// transferJSON is the value of a transfer.
type transferJSON struct {
	From   string  `json:"from"`
	To     string  `json:"to"`
	Amount int64   `json:"amount"`
	Look   string  `json:"look,omitempty"`
	Found  *string `json:"found,omitempty"`
}

// Encode writes a history in the format given in the package comment, in its existing
// order, followed by the faults. Transactions are written as list transactions. It fails on
// an invalid history and on errors from w.
func Encode(w io.Writer, history History, faults ...Fault) error {
	if err := history.Validate(); err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(headerJSON{formatName, formatVersion, len(history)}); err != nil {
		return err
	}
	for i := range history {
		if err := encoder.Encode(history[i].toEvent()); err != nil {
			return err
		}
	}
	for _, f := range faults {
		event := eventJSON{Process: nemesis, Type: Info, F: Kind(f.Name), Invoke: f.From, Return: &f.To}
		if f.Details != "" {
			event.Value = f.Details
		}
		if err := encoder.Encode(event); err != nil {
			return err
		}
	}
	return out.Flush()
}

func (o *Operation) toEvent() eventJSON {
	event := eventJSON{
		Process: o.Session, Client: o.Client, Node: o.Node, Side: o.Side, Type: o.Outcome, F: o.Kind, Key: &o.Key,
		Invoke: o.Invoke, Error: o.Error,
	}
	switch o.Kind {
	case Read, Dequeue, Acquire:
		event.Value = textOrNil(o.Out)
	case Write, Append, Enqueue:
		event.Value = textOrNil(o.In)
	case CAS:
		event.Value = [...]*string{textOrNil(o.Expected), textOrNil(o.In)}
	case Transfer:
		event.Key, event.Value = nil, transferJSON{o.Key, o.To, o.Amount, o.ReadKey, textOrNil(o.Out)}
	case Txn:
		event.Key, event.F, event.Value = nil, "txn", o.microOpsJSON()
	}
	if (o.Kind == CAS || o.Kind == Transfer) && o.Outcome == OK && !o.Swapped {
		event.Type, event.Refused = Fail, true
	}
	if o.Return != Never {
		event.Return = &o.Return
	}
	return event
}

// microOpsJSON returns the steps of a list transaction.
func (o *Operation) microOpsJSON() [][3]any {
	steps := make([][3]any, 0, len(o.MicroOps))
	for _, step := range o.MicroOps {
		switch {
		case !step.Read:
			steps = append(steps, [3]any{"append", step.Key, step.In})
		case o.Outcome == OK:
			steps = append(steps, [3]any{"r", step.Key, append([]string{}, step.Out...)})
		default:
			steps = append(steps, [3]any{"r", step.Key, nil})
		}
	}
	return steps
}

// textOrNil returns a Value's JSON form: a string or null.
func textOrNil(v Value) *string {
	if !v.Present {
		return nil
	}
	return &v.Text
}
