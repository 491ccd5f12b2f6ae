package refine

import (
	"fmt"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// Property is what a run of the real protocol is judged by.
const Property = "refines-zab-spec"

// Description says in a sentence what it demands.
func Description() invariant.Description {
	return invariant.Description{
		Name:      Property,
		Statement: "Every step of a node is a step of the specification Zab.tla, or changes nothing that the specification describes.",
		Source:    "Apache ZooKeeper, zookeeper-specifications/protocol-spec/Zab.tla",
	}
}

// HasSpec reports whether a protocol has a specification to check its runs against.
func HasSpec(protocol string) bool { return protocol == "zab" }

// Checker follows a run, whoever made it. It is an observer of the simulator, too
// (sim.Observer).
type Checker struct {
	view    Options
	servers []*Server
	finding verdict.Verdict
	taken   [actionCount]uint64
}

// NewChecker returns a watch of a run that has yet to begin.
func NewChecker() *Checker {
	return &Checker{finding: verdict.Verdict{Property: Property, Status: verdict.Holds}}
}

// Verdict returns the verdict, as of now. Checked counts the steps of the
// specification.
func (w *Checker) Verdict() verdict.Verdict { return w.finding }

// Count returns how many steps of the run were this action.
func (w *Checker) Count(a Action) uint64 { return w.taken[a] }

// Observe implements sim.Observer.
func (w *Checker) Observe(world *sim.World, s *sim.Step) { w.CheckStep(world.Setup(), s) }

// CheckStep takes up one step of a run.
func (w *Checker) CheckStep(setup *sim.Setup, s *sim.Step) {
	if s.Node == 0 || w.finding.Status == verdict.Violated {
		return
	}
	if w.servers == nil {
		w.servers = make([]*Server, len(setup.Names))
		w.view = Options{Names: setup.Names, OnAction: w.took}
	}
	server := w.servers[s.Node-1]
	if _, boots := s.Event.(protocols.Recovered); boots {
		server = NewServer(s.Node, len(setup.Names), setup.Members)
		w.servers[s.Node-1] = server
	}
	deviation := server.CheckStep(s.Event, s.Effects, w.view)
	if deviation == "" {
		return
	}
	w.finding.Status, w.finding.Step = verdict.Violated, s.Number
	w.finding.Detail = i18n.Plain(fmt.Sprintf("at step %d (%s) node %s parts from the specification: %s",
		s.Number, render.English(narrate.Of(setup).Event(s)), w.view.name(s.Node), deviation))
}

func (w *Checker) took(t TakenAction) {
	w.taken[t.Action]++
	w.finding.Exercised++
}
