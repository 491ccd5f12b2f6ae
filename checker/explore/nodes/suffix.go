package nodes

import (
	"context"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/sim"
)

// Suffixes describes how properties that need real time are checked. A state has no time, so no
// state can show that replicas never converge or that a job is late. For such properties the
// simulator repeats the Prefix, takes the explored steps to a quiet state at a single instant, and
// then simulates the rest of the scenario. That last part is a suffix.
type Suffixes struct {
	// Properties lists the safety properties that are checked on each suffix. It may include
	// invariants of the protocol.
	Properties []explore.Property
	// MaxCount is the largest number of suffixes to simulate.
	MaxCount int
	// Simulate executes the Prefix, calls takeSteps, and executes the rest of the run. It returns
	// the verdicts on Properties and on no-failure.
	Simulate func(ctx context.Context, takeSteps StepTaker) ([]verdict.Verdict, error)
}

// StepTaker leads a world from the end of the Prefix to an explored state, by calling do with each
// choice or fault on the way. do must apply its argument to the world.
type StepTaker func(w *sim.World, do func(sim.Choice, *sim.Fault)) error

// MaxSuffixes returns the largest number of suffixes to simulate.
func (m *Model) MaxSuffixes() int { return m.config.Suffixes.MaxCount }

// IsQuiescent reports whether no message, fsync or request is in flight in a state that allows the given
// steps. Faults may be active in such a state, and clients may have commands left.
func (m *Model) IsQuiescent(steps []explore.Label) bool {
	return !slices.ContainsFunc(steps, completesInFlight)
}

// completesInFlight reports whether a step delivers a message, a request or a reply, or completes an fsync.
func completesInFlight(l explore.Label) bool {
	return kinds[l.Kind()].isRoutine && l.Kind() != kindInvoke
}

// SimulateSuffix simulates the suffix that follows a path, and returns the verdicts on the whole run. It
// returns no verdicts if the path ends with a panic.
func (m *Model) SimulateSuffix(ctx context.Context, path *explore.Path) ([]verdict.Verdict, error) {
	if m.hasPanicked(path.States[len(path.Steps)]) {
		return nil, nil
	}
	return m.config.Suffixes.Simulate(ctx, func(w *sim.World, do func(sim.Choice, *sim.Fault)) (err error) {
		nodesBefore, clientsBefore := slices.Clone(w.Nodes), slices.Clone(w.Clients)
		m.adaptClients(w)
		m.finishPrefix(w, do)
		for i := 0; i < len(path.Steps) && err == nil; i++ {
			err = m.replayPathStep(w, path, i, do)
		}
		// In the suffix, partitions affect clients again, and pauses last as long as the scenario says.
		for i, client := range clientsBefore {
			w.Clients[i].Place = client.Place
		}
		for i, node := range nodesBefore {
			if node.Paused && w.Nodes[i].Up {
				do(sim.Choice{Kind: sim.Pause, Node: node.ID}, nil)
			}
		}
		return err
	})
}

// isCheckedOnSuffixes reports whether the named property is among Suffixes.Properties.
func (m *Model) isCheckedOnSuffixes(property string) bool {
	return slices.ContainsFunc(m.config.Suffixes.Properties, func(p explore.Property) bool { return p.Name == property })
}

var _ explore.SuffixSimulator = (*Model)(nil)
