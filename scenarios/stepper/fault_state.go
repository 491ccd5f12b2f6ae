package stepper

import (
	"slices"
	"sort"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// FaultState lists the faults that are in effect from one step until the next fault or repair.
type FaultState struct {
	// Step is the step from which the faults are in effect.
	Step int
	// Cut lists the directed links that are cut.
	Cut []network.Pair
	// Down lists the nodes that have crashed or have not started yet.
	Down []protocols.NodeID
	// Paused lists the nodes that are paused.
	Paused []protocols.NodeID

	cutByPartition map[string][]network.Pair // the links in Cut, by the name of their partition
	heldLinks      int                       // the number of links of all holds that are in effect
}

// count returns the number of cut links and of nodes that do not run.
func (f FaultState) count() int { return len(f.Cut) + len(f.Down) + len(f.Paused) }

// HasFaults reports whether any link is cut or any node is down or paused.
func (s *FaultState) HasFaults() bool { return len(s.Cut)+len(s.Down)+len(s.Paused) > 0 }

// recordFaults stores the new set of active faults if the step injects or repairs a fault.
func (r *branchRecorder) recordFaults(w *sim.World, step *sim.Step) {
	kind := step.Choice.Kind
	if step.Fault == nil && step.Stopped == 0 && kind != sim.Restart && kind != sim.Pause && kind != sim.Resume {
		return
	}
	b := FaultState{Step: int(step.Number), cutByPartition: map[string][]network.Pair{}}
	b.heldLinks = r.branch.FaultsAt(b.Step).heldLinks
	if f := step.Fault; f != nil && f.Kind == sim.HoldLinks {
		b.heldLinks += len(f.Pairs)
	} else if f != nil && f.Kind == sim.ReleaseLinks {
		b.heldLinks -= len(f.Pairs)
	}
	for _, cut := range w.Network.Partitions {
		b.Cut, b.cutByPartition[cut.Name] = append(b.Cut, cut.Pairs...), slices.Clone(cut.Pairs)
	}
	for i := range w.Nodes {
		switch cell := &w.Nodes[i]; {
		case !cell.Up:
			b.Down = append(b.Down, cell.ID)
		case cell.Paused:
			b.Paused = append(b.Paused, cell.ID)
		}
	}
	r.branch.faultStates = append(r.branch.faultStates, b)
}

// FaultsAt returns the faults that are in effect after a step.
func (b *Branch) FaultsAt(step int) FaultState {
	at := sort.Search(len(b.faultStates), func(i int) bool { return b.faultStates[i].Step > step })
	if at == 0 {
		return FaultState{}
	}
	return b.faultStates[at-1]
}
