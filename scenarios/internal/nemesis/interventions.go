package nemesis

import (
	"errors"
	"fmt"
	"slices"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// InterventionResult records when one of the user's manual actions in a run, such as delivering a
// message early, was applied, and whether it took effect.
type InterventionResult struct {
	// After is the number of steps that the run had taken before the intervention.
	After uint64
	// TookEffect is false if the action did nothing, for example because the message, timer or
	// scheduled fault that it refers to no longer existed.
	TookEffect bool
}

// InterventionResults returns, in order, the results of the interventions that have been applied so
// far. An intervention is a change that a user made to the run by hand in the debugger, such as
// crashing a node.
func (n *Nemesis) InterventionResults() []InterventionResult { return n.results }

// EndTimeline cancels the entries of the timeline that have not taken place, and releases the messages that it
// holds back. Faults that have begun stay, and those with a duration still end.
func (n *Nemesis) EndTimeline() error {
	n.tasks = slices.DeleteFunc(n.tasks, func(t task) bool { return t.entry > 0 })
	for i := range n.run.Timeline {
		n.triggers.cancel(i + 1)
		if n.sequence != nil {
			n.sequence.cancel(i)
		}
	}
	return n.releaseAll(nil)
}

// validateInterventions checks the changes that a user made to the run by hand in the debugger,
// such as crashing a node. It returns an error if they are not sorted by step, refer to a node,
// client or scheduled fault that the run lacks, or if the run is not simulated.
func (n *Nemesis) validateInterventions() error {
	all := n.interventions
	if len(all) > 0 && n.config.Simulator == nil {
		return errors.New("interventions are possible only in the simulator")
	}
	for i := range all {
		if err := all[i].Check(len(n.world.Nodes), len(n.world.Clients), len(n.run.Timeline)); err != nil {
			return fmt.Errorf("intervention %d: %w", i+1, err)
		}
		if i > 0 && all[i].After < all[i-1].After {
			return fmt.Errorf("intervention %d comes after step %d, but the one before it after step %d", i+1, all[i].After, all[i-1].After)
		}
	}
	return nil
}

// interventionIsDue reports whether the run has reached the step of the next intervention, a change
// that a user made by hand in the debugger, such as crashing a node.
func (n *Nemesis) interventionIsDue() bool {
	if len(n.interventions) == 0 || n.interventions[0].After > n.config.Simulator.Steps {
		return false
	}
	return n.hasBooted || n.interventions[0].InjectFault == nil
}

// applyInterventions applies the interventions that are due at the current step, and records their
// results. An intervention is a change that a user made by hand in the debugger, such as crashing a
// node.
func (n *Nemesis) applyInterventions() error {
	for n.interventionIsDue() {
		next, after := &n.interventions[0], n.config.Simulator.Steps
		n.interventions = n.interventions[1:]
		tookEffect, err := n.applyIntervention(next)
		n.results = append(n.results, InterventionResult{After: after, TookEffect: tookEffect})
		if err != nil {
			return err
		}
	}
	return nil
}

// chosenFaults holds the choices that are faults if a user makes them. Their steps look like any other, so the checks must be told.
var chosenFaults = map[sim.Kind]sim.FaultClass{sim.Break: sim.FaultLinks, sim.Drop: sim.FaultLinks, sim.Fire: sim.FaultClock}

// applyIntervention carries out i, a change that a user made to the run by hand in the debugger. It
// makes a pending event happen now or later, injects a fault, or cancels a scheduled fault.
func (n *Nemesis) applyIntervention(i *trace.Intervention) (tookEffect bool, err error) {
	simulator := n.config.Simulator
	switch {
	case i.Choose != nil:
		if class, isFault := chosenFaults[i.Choose.Kind]; isFault {
			n.config.Faults.RecordInstant(class, n.world.Now)
		}
		return simulator.Choose(*i.Choose)
	case i.Delay != nil:
		if tookEffect = simulator.Postpone(i.Delay.Choice, i.Delay.By); tookEffect {
			n.config.Faults.RecordInstant(sim.FaultLinks, n.world.Now)
		}
		return tookEffect, nil
	case i.Request != nil: // The runner has added it to its client's script.
		return true, nil
	case i.InjectFault != nil && i.At > 0:
		n.schedule(task{at: i.At, do: func() error { return n.injectByHand(*i.InjectFault) }})
		return true, nil
	case i.InjectFault != nil:
		before := simulator.Steps
		err := n.injectByHand(*i.InjectFault)
		return simulator.Steps > before || i.InjectFault.Kind == sim.CrashAtSync, err
	}
	if n.sequence != nil {
		return n.sequence.cancel(i.Cancel - 1), nil
	}
	before := len(n.tasks)
	n.tasks = slices.DeleteFunc(n.tasks, func(t task) bool { return t.entry == i.Cancel })
	return n.triggers.cancel(i.Cancel) || len(n.tasks) < before, nil
}

// injectByHand injects a user's fault. A heal also releases held messages, as one in the timeline does.
func (n *Nemesis) injectByHand(f sim.Fault) error {
	err := n.config.Simulator.InjectFault(f)
	if err == nil && f.Kind == sim.HealLinks && f.Cut == "" {
		return n.releaseAll(f.Pairs)
	}
	return err
}
