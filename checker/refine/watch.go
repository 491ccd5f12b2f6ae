package refine

import (
	"fmt"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Property is what a run of the real protocol is judged by.
const Property = "refines-zab-spec"

// Description says in a sentence what it demands.
func Description() invariant.Description {
	return invariant.Description{
		Name:     Property,
		Sentence: "Every step of a node is a step of the specification Zab.tla, or changes nothing that the specification describes.",
		Source:   "Apache ZooKeeper, zookeeper-specifications/protocol-spec/Zab.tla",
	}
}

// Specified reports whether a protocol has a specification to check its runs against.
func Specified(protocol string) bool { return protocol == "zab" }

// Watch follows a run, whoever made it. It is an observer of the simulator, too
// (sim.Observer).
type Watch struct {
	view    View
	servers []*Server
	finding verdict.Verdict
	taken   [actionCount]uint64
}

// NewWatch returns a watch of a run that has yet to begin.
func NewWatch() *Watch {
	return &Watch{finding: verdict.Verdict{Property: Property, Status: verdict.Holds}}
}

// Finding returns the verdict, as of now. Checked counts the steps of the
// specification.
func (w *Watch) Finding() verdict.Verdict { return w.finding }

// Taken returns how many steps of the run were this action.
func (w *Watch) Taken(a Action) uint64 { return w.taken[a] }

// Observe implements sim.Observer.
func (w *Watch) Observe(world *sim.World, s *sim.Step) { w.Judge(world.Setup(), s) }

// Judge takes up one step of a run.
func (w *Watch) Judge(setup *sim.Setup, s *sim.Step) {
	if s.Node == 0 || w.finding.Status == verdict.Violated {
		return
	}
	if w.servers == nil {
		w.servers = make([]*Server, len(setup.Names))
		w.view = View{Names: setup.Names, Took: w.took}
	}
	server := w.servers[s.Node-1]
	if _, boots := s.Event.(protocols.Recovered); boots {
		server = New(s.Node, len(setup.Names), setup.Members)
		w.servers[s.Node-1] = server
	}
	deviation := server.Judge(s.Event, s.Effects, w.view)
	if deviation == "" {
		return
	}
	w.finding.Status, w.finding.Step = verdict.Violated, s.Number
	w.finding.Detail = i18n.Plain(fmt.Sprintf("at step %d (%s) node %s parts from the specification: %s",
		s.Number, narrate.Of(setup).Event(s), w.view.name(s.Node), deviation))
}

func (w *Watch) took(t Taken) {
	w.taken[t.Action]++
	w.finding.Exercised++
}
