package simtest

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// ownInvariant follows an invariant for which the protocol supplies a predicate or a watcher.
type ownInvariant struct {
	protocols.Invariant
	watcher protocols.Watcher
	// violation describes the first one, or is nil.
	violation error
	// isReported is true once a line has failed because of it.
	isReported bool
}

// ownInvariants returns those of a protocol's invariants that scripts check. A script fires timers when it likes, so it
// cannot check one that depends on time.
func ownInvariants(protocol protocols.Protocol) (all []*ownInvariant) {
	for _, i := range protocol.Lab.Invariants {
		switch {
		case i.Timed:
		case i.Always != nil:
			all = append(all, &ownInvariant{Invariant: i})
		case i.NewWatcher != nil:
			all = append(all, &ownInvariant{Invariant: i, watcher: i.NewWatcher()})
		}
	}
	return all
}

// Observe implements sim.Observer.
func (i *ownInvariant) Observe(w *sim.World, step *sim.Step) {
	if i.watcher == nil {
		i.checkState(w)
		return
	}
	if watcher, ok := i.watcher.(protocols.StopWatcher); ok && step.Stopped != 0 {
		watcher.ObserveStop(step.Stopped)
	}
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && slices.Contains(i.Notes, note.Kind) && i.violation == nil {
			event := protocols.NoteEvent{Note: note, Node: step.Node, Name: w.Setup().Name(step.Node), Step: step.Number, Time: step.Time}
			if _, violation := i.watcher.Observe(event); !violation.IsZero() {
				i.violate(render.English(violation))
			}
		}
	}
}

func (i *ownInvariant) checkState(w *sim.World) {
	var cluster protocols.Cluster
	for _, machine := range w.Nodes {
		state := protocols.NodeState{Name: w.Setup().Name(machine.ID), Disk: machine.Disk.Durable}
		if machine.Up {
			state.Node = machine.Node
		}
		cluster = append(cluster, state)
	}
	if holds, explanation := i.Always(cluster); !holds && i.violation == nil {
		i.violate(explanation)
	}
}

func (i *ownInvariant) violate(explanation string) {
	i.violation = fmt.Errorf("the invariant %s is violated: %s\nif the script is to show that, add \"violates: %[1]s\" to its setup", i.Name, explanation)
}

// checkInvariants fails the current line if it has violated an invariant that the setup does not name.
func (p *player) checkInvariants() {
	for _, i := range p.invariants {
		if i.violation != nil && !i.isReported && !slices.Contains(p.violates, i.Name) {
			i.isReported = true
			failExpectation("%w", i.violation)
		}
	}
}

// missingViolations returns an error for each invariant that the setup names, but that the script has not violated.
func (p *player) missingViolations(file string) (problems []error) {
	for _, name := range p.violates {
		if !slices.ContainsFunc(p.invariants, func(i *ownInvariant) bool { return i.Name == name && i.violation != nil }) {
			problems = append(problems, fmt.Errorf("%s: the setup has \"violates: %s\", but no such invariant is violated", file, name))
		}
	}
	return problems
}
