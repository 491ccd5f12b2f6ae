package measure

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
)

// Operation is one operation that a client was to do.
type Operation struct {
	history.Operation
	// Intended is its intended start time or, if that is unknown, its Invoke.
	Intended int64
	// Started is false if the history ended before its client got to it. Then only Intended,
	// Side, Kind and the like are meaningful.
	Started bool
}

// answered reports whether it was answered within a deadline of its intended start.
func (o *Operation) answered(deadline int64) bool {
	return o.Started && IsServed(&o.Operation) && o.Return-o.Intended <= deadline
}

// IsServed reports whether an operation got an answer based on the data.
func IsServed(op *history.Operation) bool {
	return op.Outcome == history.OK || op.Outcome == history.Fail && op.Error == Declined
}

// unsettled reports whether the history ends too early to say that it was not
// answered in time.
func (o *Operation) unsettled(deadline, end int64) bool {
	return end-o.Intended < deadline && (!o.Started || o.Return == history.Never)
}

// FromHistory returns the operations of a history, by actual start: the intended start is unknown.
func FromHistory(history history.History) []Operation {
	ops := make([]Operation, 0, len(history))
	for _, op := range history {
		ops = append(ops, Operation{Operation: op, Intended: op.Invoke, Started: true})
	}
	SortByIntendedStart(ops)
	return ops
}

// SortByIntendedStart sorts operations by their intended start.
func SortByIntendedStart(ops []Operation) {
	slices.SortStableFunc(ops, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Intended, b.Intended), cmp.Compare(a.ID, b.ID))
	})
}

// Window is a part of a run's time, both ends included.
type Window struct{ From, To int64 }

// Contains reports whether an instant lies in the window.
func (w Window) Contains(at int64) bool { return at >= w.From && at <= w.To }

// Seconds returns how long the window is.
func (w Window) Seconds() float64 { return float64(w.To-w.From) / 1e9 }

// ReplicaValue records that from an instant on a node holds a value of a key, or that it is down
// and holds nothing.
type ReplicaValue struct {
	At    int64
	Node  string
	Key   string // "": Down
	Value history.Value
	Down  bool
}

// Request is what a node was asked.
type Request struct {
	At int64
	// Answered: with a result, not a refusal. Crashed: the node went down first.
	Answered, Crashed bool
	// Refusal is the reason it was refused, if it was.
	Refusal string
}

// Decision is what a node takes a transaction's fate to be.
type Decision struct {
	Transaction uint64
	Commit      bool
}
