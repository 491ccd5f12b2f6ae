package measure

import (
	"cmp"
	"iter"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols"
)

// Operation is a client operation together with the time at which it was scheduled to start.
type Operation struct {
	// Operation holds the client's request and response, with their actual times.
	history.Operation
	// Intended is the time, in nanoseconds, at which the operation was scheduled to start. It
	// equals the actual start if the schedule is unknown.
	Intended int64
	// Started is false if the run ended before the client sent the request. The times and the
	// outcome in Operation are then meaningless.
	Started bool
}

// Sent yields the operations that clients have sent, each as if it had been scheduled for that moment. Measurements of
// them leave out the queue of a client that has fallen behind its schedule.
func Sent(ops iter.Seq[Operation]) iter.Seq[Operation] {
	return func(yield func(Operation) bool) {
		for op := range ops {
			op.Intended = op.Invoke
			if op.Started && op.Error != ClientStarting && !yield(op) {
				return
			}
		}
	}
}

// Wait returns the nanoseconds from the operation's scheduled start until the system had processed it, or
// history.Never if it did not.
func (o *Operation) Wait() int64 {
	if !o.Started || !IsServed(&o.Operation) {
		return history.Never
	}
	return o.Return - o.Intended
}

// IsServed reports whether the system processed an operation. It did if the operation succeeded, or
// if it was a transaction that was declined because its precondition was false.
func IsServed(op *history.Operation) bool {
	return op.Outcome == history.OK || op.Outcome == history.Fail && op.Error == protocols.Declined
}

// IsCutOff reports whether the run ended too early to tell if the operation is answered in time: at
// runEnd it was unanswered, and less than maxLatency had passed since its scheduled start.
func (o *Operation) IsCutOff(maxLatency, runEnd int64) bool {
	return runEnd-o.Intended < maxLatency && (!o.Started || o.Return == history.Never)
}

// FromHistory prepares a history for measurement when the scheduled start times are unknown. It
// takes each operation's actual start as its scheduled one, and sorts the operations by it.
func FromHistory(history history.History) []Operation {
	ops := make([]Operation, 0, len(history))
	for _, op := range history {
		ops = append(ops, Operation{Operation: op, Intended: op.Invoke, Started: true})
	}
	SortByIntendedStart(ops)
	return ops
}

// SortByIntendedStart sorts operations by the time at which they were scheduled to start, and then
// by ID.
func SortByIntendedStart(ops []Operation) {
	slices.SortStableFunc(ops, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Intended, b.Intended), cmp.Compare(a.ID, b.ID))
	})
}

// Window is an interval of a run's time that includes both its ends.
type Window struct {
	// From is the start of the window, in nanoseconds.
	From int64
	// To is the end of the window, in nanoseconds.
	To int64
}

// Contains reports whether the given time, in nanoseconds, lies in the window.
func (w Window) Contains(at int64) bool { return at >= w.From && at <= w.To }

// Seconds returns the length of this time interval in seconds.
func (w Window) Seconds() float64 { return float64(w.To-w.From) / 1e9 }

// ReplicaValue records that a node's value for a key has changed. A node that is down keeps its values.
type ReplicaValue struct {
	// At is the time of the change, in nanoseconds.
	At int64
	// Node is the name of the node.
	Node string
	// Key is the key whose value changed.
	Key string
	// Value is the node's new value for the key.
	Value history.Value
	// Applied lists the values in the writes to the key that the node has applied at this instant. It may lack Value.
	Applied []history.Value
}

// Request records how a node handled a client request that reached it.
type Request struct {
	// At is the time at which the request arrived, in nanoseconds.
	At int64
	// Node is the node at which it arrived.
	Node protocols.NodeID
	// Client is the client that sent it.
	Client protocols.ClientID
	// Answered is true if the node replied with a result, and not with a refusal.
	Answered bool
	// Refusal is the reason that the node gave for refusing the request, or "".
	Refusal string
}

// Decision records that some node committed or aborted a distributed transaction.
type Decision struct {
	// Transaction is the ID of the transaction.
	Transaction uint64
	// Commit is true for a commit, and false for an abort.
	Commit bool
}

// CountOutcomes returns the number of transactions that some node decided, and the number of those
// that one node committed and another aborted.
func CountOutcomes(decisions []Decision) (decided, mixed int) {
	type outcome struct{ commit, abort bool }
	outcomes := map[uint64]outcome{}
	for _, d := range decisions {
		f := outcomes[d.Transaction]
		was := f.commit && f.abort
		f.commit, f.abort = f.commit || d.Commit, f.abort || !d.Commit
		if f.commit && f.abort && !was {
			mixed++
		}
		outcomes[d.Transaction] = f
	}
	return len(outcomes), mixed
}
