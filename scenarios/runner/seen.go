package runner

import (
	"context"

	"quorumlab/checker/history"
	"quorumlab/scenarios/spec"
)

// Seen is what clients saw, excluding list transactions, and the facts needed to judge it.
type Seen struct {
	History history.History
	Initial map[string]history.Value // what keys had before it
	Search  history.Options
	// Quiet is when the last fault ended; Settle is how long reads may then take to
	// converge.
	Quiet, Settle int64
}

// Settle returns how long reads may take to converge in a run.
func Settle(run *spec.Run) int64 { return int64(quietFor * run.Deadline) }

// Judge judges it by one of the models Linearizable, Sequential, Causal, Eventual and the
// session guarantees. An error means that the history is invalid.
func (s Seen) Judge(ctx context.Context, model string) (found history.Result, err error) {
	switch model {
	case Linearizable:
		found, err = history.Check(ctx, append(history.InitialWrites(s.Initial, s.History), s.History...), history.KV(), s.Search)
		found.Exercised = s.observed()
	case Sequential:
		found, err = history.CheckSequential(ctx, s.History, s.Initial, s.Search)
		found.Exercised = s.observed()
	case Causal:
		return history.CheckCausal(s.History, s.Initial, s.Search.Clock)
	case Eventual:
		return history.CheckEventual(s.History, history.EventualOptions{Initial: s.Initial, Clock: s.Search.Clock, FaultsEnd: s.Quiet, SettleTime: s.Settle})
	default:
		return history.CheckSessions(s.History, history.Guarantee(model), s.Initial, s.Search.Clock)
	}
	return found, err
}

// observed counts the answers from which a client learned something about the data: only
// those can contradict the rest of the history.
func (s Seen) observed() (n int) {
	for i := range s.History {
		if op := &s.History[i]; op.Outcome == history.OK && op.Kind != history.Write {
			n++
		}
	}
	return n
}

// Before returns the keys' values before a run.
func Before(run *spec.Run) map[string]history.Value {
	values := map[string]history.Value{}
	for key, value := range run.Initial {
		values[key] = history.Some(value)
	}
	return values
}

// Initial returns the operations that stand for these values: writes that returned before
// anything else began.
func Initial(run *spec.Run) history.History { return history.InitialWrites(Before(run), nil) }
