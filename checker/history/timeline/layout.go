package timeline

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// layout places a history on a grid of characters. It keeps the order of all invocations and responses, but not
// the time between them, so that every label fits into its bar.
type layout struct {
	// clients holds the name of each row.
	clients []i18n.Message
	bars    []bar
	// width is the number of columns.
	width int
}

// bar is the place of one operation.
type bar struct {
	op  *history.Operation
	row int
	// from and to are the columns of the invocation and the response.
	from, to int
	// number is the operation's place in the linearization, from 1, or 0 if it has none.
	number int
	// point is the column at which it takes effect, if number is not 0.
	point int
	// refutes is true if the operation is one of those that refute linearizability.
	refutes bool
}

// event is an invocation or a response.
type event struct {
	bar        *bar
	at         int64
	isResponse bool
}

// layOut returns the layout of the history, without the operations that have failed.
func (t *Timeline) layOut() *layout {
	l := &layout{}
	for i := range t.History {
		if op := &t.History[i]; op.Outcome != history.Fail {
			number := slices.Index(t.Linearizable.Order, op.ID) + 1
			l.bars = append(l.bars, bar{op: op, number: number, refutes: slices.Contains(t.Linearizable.Counterexample.IDs(), op.ID)})
		}
	}
	slices.SortStableFunc(l.bars, func(a, b bar) int {
		return cmp.Or(cmp.Compare(a.op.Session, b.op.Session), cmp.Compare(a.op.Invoke, b.op.Invoke))
	})
	var events []event
	for i := range l.bars {
		b := &l.bars[i]
		if i == 0 || l.bars[i-1].op.Session != b.op.Session || l.bars[i-1].op.Deadline() >= b.op.Invoke {
			l.clients = append(l.clients, b.op.ClientName())
		}
		b.row = len(l.clients) - 1
		events = append(events, event{b, b.op.Invoke, false}, event{b, b.op.Deadline(), true})
	}
	slices.SortStableFunc(events, func(a, b event) int {
		if a.at != b.at || a.isResponse == b.isResponse {
			return cmp.Compare(a.at, b.at)
		} else if a.isResponse {
			return 1 // Operations that touch overlap.
		}
		return -1
	})
	l.place(events)
	return l
}

// place gives each event a column. Before a response it places the points of all operations up to the one that
// responds. They have all been invoked, because the order respects real time.
func (l *layout) place(events []event) {
	const gap, pointWidth, margin = 2, 5, 5
	placed := 0
	for _, e := range events {
		if !e.isResponse {
			e.bar.from = l.width
			l.width += gap
			continue
		}
		for ; placed < e.bar.number; placed++ {
			next := &l.bars[slices.IndexFunc(l.bars, func(b bar) bool { return b.number == placed+1 })]
			next.point = max(l.width, next.from+utf8.RuneCountInString(label(next.op))+margin-1)
			l.width = next.point + pointWidth
		}
		e.bar.to = max(l.width, e.bar.from+utf8.RuneCountInString(label(e.bar.op))+margin)
		l.width = e.bar.to + gap
	}
}
