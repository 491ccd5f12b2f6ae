package runner

import (
	"fmt"
	"slices"

	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// take puts the manual interventions on the agenda. An error names an intervention that is
// impossible in such a run.
func (a *agenda) take(interventions []trace.Intervention) error {
	for i := range interventions {
		if err := interventions[i].Check(len(a.sim.World.Nodes), len(a.sim.World.Clients), len(a.run.Timeline)); err != nil {
			return fmt.Errorf("intervention %d: %w", i+1, err)
		}
		if i > 0 && interventions[i].After < interventions[i-1].After {
			return fmt.Errorf("intervention %d comes after step %d, but the one before it after step %d", i+1, interventions[i].After, interventions[i-1].After)
		}
	}
	a.interventions = interventions
	return nil
}

// byHand reports whether the next intervention is due.
func (a *agenda) byHand() bool {
	return len(a.interventions) > 0 && a.interventions[0].After <= a.sim.Steps
}

// lendHand does the interventions that are due.
func (a *agenda) lendHand() error {
	for a.byHand() {
		intervention := &a.interventions[0]
		a.interventions = a.interventions[1:]
		after := a.sim.Steps
		done, err := a.intervention(intervention)
		a.interventionsDone = append(a.interventionsDone, Done{After: after, Done: done})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *agenda) intervention(d *trace.Intervention) (done bool, err error) {
	switch {
	case d.Choose != nil:
		return a.sim.Choose(*d.Choose)
	case d.Delay != nil:
		return a.sim.Postpone(d.Delay.Choice, d.Delay.By), nil
	case d.InjectFault != nil:
		before := a.sim.Steps
		err := a.sim.InjectFault(*d.InjectFault)
		return a.sim.Steps > before || d.InjectFault.Kind == sim.CrashAtSync, err
	}
	before := len(a.items)
	a.items = slices.DeleteFunc(a.items, func(i item) bool { return i.entry == d.Cancel })
	return len(a.items) < before, nil
}
