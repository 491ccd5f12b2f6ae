package nodes

import (
	"context"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// A state has no time, and nodes with periodic timers never come to rest. So no state shows
// that replicas never converge, that a change spreads too slowly, or that a job is missed.
// Such properties are judged on endings: the simulator makes the steps that lead to a quiet
// state, all at one instant, and then goes on in virtual time as in any run.

// Ending says how runs are played on to their end, and what is judged there.
type Ending struct {
	// Properties are all of the kind Never. Some may be invariants of the protocol.
	Properties []explore.Property
	// Most is the most runs to play on.
	Most int
	// Play makes a world that has the model's nodes and clients and has not booted, has it
	// led to a state, and plays on. It returns verdicts on Properties and on no-failure.
	Play func(ctx context.Context, lead Lead) ([]verdict.Verdict, error)
}

// Lead calls do for each choice or fault that leads a world from before its boot to a state.
type Lead func(w *sim.World, do func(sim.Choice, *sim.Fault)) error

// Endings implements explore.Ending.
func (m *Model) Endings() int { return m.config.Ending.Most }

// Quiet implements explore.Ending: no message, force or call is under way. Faults may last,
// and clients may have more to ask.
func (m *Model) Quiet(steps []explore.Label) bool {
	return !slices.ContainsFunc(steps, underway)
}

// underway reports whether a step completes something that has begun.
func underway(l explore.Label) bool { return kinds[l.Kind()].ordinary && l.Kind() != kindInvoke }

// End implements explore.Ending.
func (m *Model) End(ctx context.Context, path *explore.Path) ([]verdict.Verdict, error) {
	if m.panicked(path.States[len(path.Steps)]) {
		return nil, nil
	}
	return m.config.Ending.Play(ctx, func(w *sim.World, do func(sim.Choice, *sim.Fault)) (err error) {
		m.bootAll(w, do)
		if m.prologue == nil {
			m.settle(w, path.States[0], do)
		}
		for _, run := range []*explore.Path{m.prologue, path} {
			for i := 0; run != nil && i < len(run.Steps) && err == nil; i++ {
				err = m.makeStep(w, run, i, do)
			}
		}
		return err
	})
}

// ended reports whether a property is judged on endings.
func (m *Model) ended(property string) bool {
	return slices.ContainsFunc(m.config.Ending.Properties, func(p explore.Property) bool { return p.Name == property })
}

// bootAll boots all nodes at once: a node that boots finds the others running.
func (m *Model) bootAll(w *sim.World, do func(sim.Choice, *sim.Fault)) {
	for i := range m.nodes {
		for j := range m.nodes {
			w.Network.Up[j] = j != i
		}
		do(sim.Choice{Kind: sim.Restart, Node: protocols.NodeID(i + 1)}, nil)
	}
}

var _ explore.Ending = (*Model)(nil)
