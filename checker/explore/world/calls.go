package world

import (
	"context"

	"quorumlab/checker/explore"
	"quorumlab/checker/linear"
	"quorumlab/checker/verdict"
)

// Call is what a client asks in a run, and what becomes of it.
type Call struct {
	Client, Text string
	// Outcome is "" if the run has none; Failed and Unknown mark outcomes that are not ok.
	Outcome         string
	Failed, Unknown bool
	// Invoked and Returned are steps of the run, from 1; 0 is before the first, and
	// Returned is -1 if there is no outcome.
	Invoked, Returned int
	// Point is the step by which it may have taken effect, -1 if unknown.
	Point int
	// Offends: with its answer the history stops being linearizable.
	Offends bool
}

// callsSteps bounds the search for the points.
const callsSteps = 200_000

// Calls returns the clients' calls in a run, in order of invocation.
func (m *Model) Calls(path *explore.Path) []Call {
	last := path.States[len(path.States)-1]
	entries := m.histories.At(last[len(last)-3]).entries
	steps := m.stepsOf(path, entries)
	var calls []Call
	begun, open := make([]int, len(m.config.Clients)), make([]int, len(m.config.Clients))
	for i, e := range entries {
		if e.invoked {
			begun[e.client]++
			open[e.client] = len(calls)
			calls = append(calls, Call{
				Client: m.config.Clients[e.client].Name, Text: m.tellCommand(int(e.client), begun[e.client]),
				Invoked: steps[i], Returned: -1, Point: -1,
			})
			continue
		}
		c := &calls[open[e.client]]
		c.Returned, c.Failed, c.Unknown = steps[i], e.outcome == failOutcome, e.outcome == infoOutcome
		if c.Outcome = string(outcomeNames[e.outcome]); e.outcome == okOutcome {
			c.Outcome = m.tellAnswer(&e, begun[e.client])
		}
	}
	if m.config.Seen != nil {
		m.order(calls, m.operations(entries), steps)
	}
	return calls
}

// stepsOf returns the steps of a run that produced the entries of its last history.
func (m *Model) stepsOf(path *explore.Path, entries []entry) []int {
	type kind struct {
		client  uint8
		invoked bool
	}
	came := map[kind][]int{}
	for step, state := range path.States {
		now := map[kind]int{}
		for _, e := range m.histories.At(state[len(state)-3]).entries {
			of := kind{e.client, e.invoked}
			if now[of]++; now[of] > len(came[of]) {
				came[of] = append(came[of], step)
			}
		}
	}
	steps := make([]int, len(entries))
	for i, e := range entries {
		of := kind{e.client, e.invoked}
		steps[i], came[of] = came[of][0], came[of][1:]
	}
	return steps
}

// order tells when calls may have taken effect, and which one did not fit.
func (m *Model) order(calls []Call, history linear.History, steps []int) {
	ctx, options := context.Background(), linear.Options{Steps: callsSteps}
	history = append(linear.Initial(m.config.Seen.Initial, nil), history...)
	if points, err := linear.Points(ctx, history, linear.KV(), options); err == nil {
		for id, at := range points {
			if id > 0 { // else it stands for a value before the run
				calls[id-1].Point = steps[at]
			}
		}
	}
	if result, err := linear.Check(ctx, history, linear.KV(), options); err == nil && result.Verdict == verdict.Violated && result.Offender > 0 {
		calls[result.Offender-1].Offends = true
	}
}
