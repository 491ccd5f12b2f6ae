package runner

import (
	"context"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Stage is where a run is played. The agenda says which fault strikes when; the stage injects it.
// The simulator is one stage; package scenarios/cluster has another, made of processes.
type Stage interface {
	nemesis.Backend
	// Conclude ends the run. By then, everything clients and nodes did has been Related to
	// the run's observers.
	Conclude(ctx context.Context) (Conclusion, error)
}

// Conclusion is what a Stage other than the simulator knows when a run is over.
type Conclusion struct {
	// Findings are the verdicts on the protocol's invariants.
	Findings []verdict.Verdict
	// Maintenance counts the operators' jobs that were played, in words.
	Maintenance string
	// Unplayed lists the run's unplayable parts, with reasons.
	Unplayed []string
	// Unchecked lists the stage's own checks that it could not make, with reasons.
	Unchecked []spec.Unchecked
	// Skipped counts the operations that clients left out because they were overdue.
	Skipped int
}

// Play is what a Stage other than the simulator gets to play.
type Play struct {
	Run *spec.Run
	// Service is the protocol of the nodes that are not applications.
	Service protocols.Protocol
	// Clients have all their requests in their scripts, in order.
	Clients []sim.Client
	// Ledger is a simulation of the run in which nodes and clients do nothing. It tracks
	// what is cut, down and paused, for the agenda: a stage injects each fault there too,
	// and advances it to the current time. What clients and nodes do is Related there. It
	// may be used by one goroutine at a time.
	Ledger *sim.Simulator
}

// simulated is the simulator as a Stage.
type simulated struct {
	*sim.Simulator
	*Leaders
}

// SendAdminRequest implements Stage.
func (s simulated) SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, number int, command protocols.Command) {
	s.Submit(client, contacts, number, command)
}

// Conclude implements Stage.
func (simulated) Conclude(context.Context) (Conclusion, error) { return Conclusion{}, nil }

// takeStage makes the run's world, and what it is played on.
func (x *Execution) takeStage(setup *sim.Setup, service protocols.Protocol, options Options) error {
	scripts := setup.Clients
	if options.Stage != nil {
		setup.Clients = slices.Clone(scripts)
		for i := range scripts {
			setup.Clients[i].Script = nil
		}
		setup.Wrap = func(protocols.Node) protocols.Node { return absent{} }
	}
	world, err := sim.NewWorld(setup)
	if err != nil {
		return err
	}
	for i, node := range x.run.Cluster.Nodes {
		clock := x.run.Cluster.Clocks[node.Name]
		world.Nodes[i].Clock = sim.Clock{Reading: clock.Skew, Drift: clock.Drift}
	}
	x.sim = sim.NewSimulator(world, config(x.run, options.Seed))
	if options.Stage == nil {
		x.stage = simulated{x.sim, &x.leaders}
		return nil
	}
	x.stage, err = options.Stage(Play{Run: x.run, Service: service, Clients: scripts, Ledger: x.sim})
	return err
}

// absent is a node of a ledger.
type absent struct{}

// Step implements protocols.Node.
func (absent) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// Repaired implements protocols.Repairable: nobody can tell before the run is over.
func (absent) Repaired() bool { return false }

// Lasting returns the run with a new end time. The swarm's faults and the longest-running
// random operations keep their distance from the end; scripted events keep their times.
func Lasting(run spec.Run, until time.Duration) spec.Run {
	later, last := until-run.Until, time.Duration(0)
	run.Until, run.Random = until, slices.Clone(run.Random)
	run.Swarm.Until = max(run.Swarm.From, run.Swarm.Until+later)
	for i := range run.Random {
		last = max(last, run.Random[i].Until)
	}
	for i := range run.Random {
		if g := &run.Random[i]; g.Until == last {
			g.Until = max(g.From, g.Until+later)
		}
	}
	return run
}

// Leaders is an observer that tracks the leader, if it is told the nodes' notes.
type Leaders struct {
	node protocols.NodeID
	term uint64
}

// Observe implements sim.Observer.
func (l *Leaders) Observe(_ *sim.World, step *sim.Step) {
	if step.Stopped != 0 && step.Stopped == l.node {
		l.node = 0
	}
}

// Heard takes a note that a step has made.
func (l *Leaders) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Leading && note.Term >= l.term {
		l.node, l.term = step.Node, note.Term
	}
}

// Leader returns the node that last noted that it leads in the highest term, unless it has
// crashed since; 0 if there is none.
func (l *Leaders) Leader() protocols.NodeID { return l.node }
