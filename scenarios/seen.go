package scenarios

import (
	"context"

	"quorumlab/checker/linear"
	"quorumlab/scenarios/language"
)

// Seen is what clients saw, excluding list transactions, and the facts needed to judge it.
type Seen struct {
	History linear.History
	Initial map[string]linear.Value // what keys had before it
	Search  linear.Options
	// Quiet is when the last fault ended; Settle is how long reads may then take to
	// converge.
	Quiet, Settle int64
}

// Settle returns how long reads may take to converge in a run.
func Settle(run *language.Run) int64 { return int64(quietFor * run.Deadline) }

// Judge judges it by one of the models Linearizable, Sequential, Causal, Eventual and the
// session guarantees. An error means that the history is invalid.
func (s Seen) Judge(ctx context.Context, model string) (found linear.Result, err error) {
	switch model {
	case Linearizable:
		found, err = linear.Check(ctx, append(linear.Initial(s.Initial, s.History), s.History...), linear.KV(), s.Search)
		found.Statements = s.observed()
	case Sequential:
		found, err = linear.CheckSequential(ctx, s.History, s.Initial, s.Search)
		found.Statements = s.observed()
	case Causal:
		return linear.CheckCausal(s.History, s.Initial, s.Search.Clock)
	case Eventual:
		return linear.CheckEventual(s.History, linear.EventualOptions{Initial: s.Initial, Clock: s.Search.Clock, Quiet: s.Quiet, Settle: s.Settle})
	default:
		return linear.CheckSessions(s.History, linear.Guarantee(model), s.Initial, s.Search.Clock)
	}
	return found, err
}

// observed counts the answers from which a client learned something about the data: only
// those can contradict the rest of the history.
func (s Seen) observed() (n int) {
	for i := range s.History {
		if op := &s.History[i]; op.Outcome == linear.OK && op.Kind != linear.Write {
			n++
		}
	}
	return n
}

// Before returns the keys' values before a run.
func Before(run *language.Run) map[string]linear.Value {
	values := map[string]linear.Value{}
	for key, value := range run.Initial {
		values[key] = linear.Some(value)
	}
	return values
}

// Initial returns the operations that stand for these values: writes that returned before
// anything else began.
func Initial(run *language.Run) linear.History { return linear.Initial(Before(run), nil) }
