package nodes

import (
	"context"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/sim"
)

// Suffixes configures the checks of properties that need time to pass, such as that replicas
// converge. The model checker's states have no time, so the simulator checks these properties
// instead.
//
// The simulator runs the test scenario up to the start of the search, and replays the explored
// transitions to a state with nothing in flight. It then runs the rest of the scenario, and that
// last part is called a suffix.
type Suffixes struct {
	// Properties lists the safety properties that are checked on each run that the simulator
	// continues from an explored state. It may include invariants of the protocol.
	Properties []explore.Property
	// MaxCount is the largest number of explored states from which the rest of the scenario is
	// simulated.
	MaxCount int
	// Simulate runs the scenario up to the start of the search, calls takeSteps, and runs the rest
	// of the scenario. It returns the verdicts on Properties and on the property that no node
	// panics.
	Simulate func(ctx context.Context, takeSteps StepTaker) ([]verdict.Verdict, error)
}

// StepTaker leads the simulated cluster w from the state where the model checker's search starts to
// a state that the search explored. It calls apply with each event or fault on the way, and apply
// must carry it out in w.
type StepTaker func(w *sim.World, apply func(sim.Choice, *sim.Fault)) error

// MaxSuffixes returns the maximum number of simulations that are started from explored states.
// These simulations check the properties that depend on time, which the model checker itself lacks.
func (m *Model) MaxSuffixes() int { return m.config.Suffixes.MaxCount }

// IsQuiescent reports whether a model state has no message, fsync or client request in flight.
// steps lists all transitions that are enabled in the state. A state can be quiescent although
// faults are active or clients have commands left to send.
func (m *Model) IsQuiescent(steps []explore.Label) bool {
	return !slices.ContainsFunc(steps, completesInFlight)
}

// completesInFlight reports whether a step delivers a message, a request or a reply, or completes an fsync.
func completesInFlight(l explore.Label) bool {
	return kinds[l.Kind()].isRoutine && l.Kind() != kindInvoke
}

// SimulateSuffix replays in the simulator a sequence of steps that the model checker has explored,
// and then lets the simulation run on to the end of the test scenario. It returns the verdict on
// each property for the whole run, or no verdicts if the path ends with a node's panic.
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

// isCheckedOnSuffixes reports whether the named property is checked by simulations that continue
// from the states that the model checker has explored. That is needed for properties that depend on
// time, because the model checker has no clock.
func (m *Model) isCheckedOnSuffixes(property string) bool {
	return slices.ContainsFunc(m.config.Suffixes.Properties, func(p explore.Property) bool { return p.Name == property })
}

var _ explore.SuffixSimulator = (*Model)(nil)
