package scenarios

import (
	"context"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/language"
	"quorumlab/sim"
)

// Stage is where a run is played. The agenda says what strikes when; a stage has it
// strike. The simulator is one, and package scenarios/real has another: processes.
type Stage interface {
	// InjectFault has a fault strike now, or end. That the stage cannot do it is no error:
	// Conclude tells of that.
	InjectFault(sim.Fault) error
	// RunUntil lets the run go on to an instant. It returns early, true, when stop says
	// so, which is asked time and again.
	RunUntil(until time.Duration, stop func() bool) (stopped bool, err error)
	// Reconfigure has a client ask nodes, one after the other, for other members, as its
	// operation of a number. What comes of it is Related to the run's observers.
	Reconfigure(client protocols.ClientID, contacts []protocols.NodeID, number int, members []protocols.NodeID)
	// Leader returns the node that leads, 0 if there is none.
	Leader() protocols.NodeID
	// Conclude ends the run. All that clients and nodes did has been Related to the run's
	// observers then.
	Conclude(ctx context.Context) (Conclusion, error)
}

// Conclusion is what a Stage other than the simulator knows when a run is over.
type Conclusion struct {
	// Findings are those on the protocol's invariants.
	Findings []verdict.Verdict
	// Unplayed is what of the run could not be played, and why.
	Unplayed []string
}

// Play is what a Stage other than the simulator gets to play.
type Play struct {
	Run *language.Run
	// Service is the protocol of the nodes that are not applications.
	Service protocols.Protocol
	// Clients have in their scripts all that they will ask, in order.
	Clients []sim.Client
	// Ledger is a simulation of the run in which nodes and clients do nothing. It knows
	// what is cut, down and paused, for the agenda: a stage injects there what strikes,
	// and runs it to the instant that it is. What clients and nodes do is Related there.
	// It may be used by one goroutine at a time.
	Ledger *sim.Simulator
}

// simulated is the simulator as a Stage.
type simulated struct {
	*sim.Simulator
	*leaders
}

// Reconfigure implements Stage.
func (s simulated) Reconfigure(client protocols.ClientID, contacts []protocols.NodeID, number int, members []protocols.NodeID) {
	s.Ask(client, contacts, number, protocols.Reconfigure{Members: members})
}

// Conclude implements Stage.
func (simulated) Conclude(context.Context) (Conclusion, error) { return Conclusion{}, nil }

// takeStage makes the run's world, and what it is played on.
func (x *execution) takeStage(setup *sim.Setup, service protocols.Protocol, options Options) error {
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

// Lasting returns the run with another end. What a swarm draws, and the random operations
// that go on for longest, end as long before that as they did; what is scripted keeps its
// time.
func Lasting(run language.Run, until time.Duration) language.Run {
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
