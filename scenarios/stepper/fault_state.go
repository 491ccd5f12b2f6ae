package stepper

import (
	"slices"
	"sort"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// FaultState is what is broken from a step on.
type FaultState struct {
	Step int
	// Cut holds the ordered pairs that are cut.
	Cut []network.Pair
	// Down and Paused are nodes.
	Down, Paused []protocols.NodeID

	named map[string][]network.Pair // Cut, by the name of each cut
}

// HasFaults reports whether anything is.
func (b *FaultState) HasFaults() bool { return len(b.Cut)+len(b.Down)+len(b.Paused) > 0 }

// band records what a step broke or repaired.
func (r *recording) band(w *sim.World, step *sim.Step) {
	kind := step.Choice.Kind
	if step.Fault == nil && step.Stopped == 0 && kind != sim.Restart && kind != sim.Pause && kind != sim.Resume {
		return
	}
	b := FaultState{Step: int(step.Number), named: map[string][]network.Pair{}}
	for _, cut := range w.Network.Partitions {
		b.Cut, b.named[cut.Name] = append(b.Cut, cut.Pairs...), slices.Clone(cut.Pairs)
	}
	for i := range w.Nodes {
		switch cell := &w.Nodes[i]; {
		case !cell.Up:
			b.Down = append(b.Down, cell.ID)
		case cell.Paused:
			b.Paused = append(b.Paused, cell.ID)
		}
	}
	r.line.bands = append(r.line.bands, b)
}

// FaultsAt returns what is broken after a step.
func (l *Branch) FaultsAt(step int) FaultState {
	at := sort.Search(len(l.bands), func(i int) bool { return l.bands[i].Step > step })
	if at == 0 {
		return FaultState{}
	}
	return l.bands[at-1]
}
