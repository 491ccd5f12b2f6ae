package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Backend executes the nodes, clients and faults of one run of a scenario. The simulator is one
// backend, and package scenarios/cluster provides another that uses real processes.
type Backend interface {
	// The embedded interface injects faults and advances the run.
	nemesis.Backend
	// Finish ends the run. Before it returns, the backend must have published all steps of the
	// clients and nodes to the run's observers.
	Finish(ctx context.Context) (BackendReport, error)
}

// BackendReport holds the results that are collected at the end of a run that was not simulated but
// executed by another backend, such as a cluster of real processes.
type BackendReport struct {
	// Verdicts holds the results of the protocol's invariants and of the backend's own checks.
	Verdicts []verdict.Verdict
	// Maintenance says how many maintenance jobs of each kind, such as rolling restarts and disk
	// replacements, the run included.
	Maintenance i18n.Message
	// UnsupportedFaults lists the faults that the backend could not inject, each with the reason.
	UnsupportedFaults []i18n.Message
	// Unchecked lists the backend's own checks that it could not make, each with the reason.
	Unchecked []spec.Unchecked
	// SkippedOperations counts the operations that clients left out because they were overdue.
	SkippedOperations int
	// FuzzerWrites is record.Recording.FuzzerWrites.
	FuzzerWrites []time.Duration
	// InjectedAt is record.Recording.InjectedAt.
	InjectedAt map[time.Duration]time.Duration
}

// BackendConfig describes a run to a backend, which executes it outside the simulator, for example
// on real processes.
type BackendConfig struct {
	// Run is the run to execute. A backend ignores the faults listed in it, and injects a fault
	// only when its method InjectFault is called.
	Run *spec.Run
	// Service is the protocol that the server nodes run. Any other nodes are applications that use
	// them.
	Service protocols.Protocol
	// Clients holds the clients, each with all of its operations in its script.
	Clients []sim.Client
	// Table tracks the run's faults and notifies its checkers. The backend must report to it each
	// fault that it injects, and each event, such as a client's request or response.
	Table *FaultTable
	// OnRefusal must be called when the backend leaves out the whole of a fault that it is asked to inject.
	OnRefusal func()
}

// FaultTable records, for a run on real processes, which nodes are up or paused and which links are
// cut. The fault injector and the checker read it in place of the simulator's state. It also passes
// the steps of the run to the observers. It executes no node and schedules nothing, and is not safe
// for concurrent use.
type FaultTable struct {
	// World holds the status of the nodes and links in the simulator's format, which observers
	// expect. Its Now is the time since the start of the run, which the backend must keep up to
	// date.
	World *sim.World
	// Steps counts the published steps.
	Steps uint64

	links *spec.Links
	// changedLinks holds the conditions of the links that a fault has changed.
	changedLinks map[network.Pair]network.Conditions
	observers    []sim.Observer
}

// NewFaultTable returns a FaultTable, which tracks the faults of a run on real processes. world
// describes the cluster, whose nodes must all be down, and links gives the initial delay and loss
// of each link.
func NewFaultTable(world *sim.World, links *spec.Links) *FaultTable {
	return &FaultTable{World: world, links: links, changedLinks: map[network.Pair]network.Conditions{}}
}

// Watch registers an observer of a cluster of real processes. From then on, o is called for each
// event of that cluster that is passed to t.Publish.
func (t *FaultTable) Watch(o sim.Observer) { t.observers = append(t.observers, o) }

// Publish reports one event in a cluster of real processes to the observers that were added with
// Watch, as the simulator does for simulated events. step describes the event. Publish first gives
// it the next sequence number.
func (t *FaultTable) Publish(step *sim.Step) {
	t.Steps++
	step.Number = t.Steps
	for _, o := range t.observers {
		o.Observe(t.World, step)
	}
}

// Conditions returns the current delay, loss and other conditions of a directed link.
func (t *FaultTable) Conditions(from, to protocols.NodeID) network.Conditions {
	if conditions, ok := t.changedLinks[network.Pair{From: from, To: to}]; ok {
		return conditions
	}
	return t.links.ConditionsOf(from, to)
}

// Record notes that the fault f was injected into a cluster of real processes. It updates which
// nodes and links t regards as faulty, and reports f to the run's observers, such as checkers. If f
// changes nothing, like the crash of a node that is already down, Record does nothing and returns
// false.
func (t *FaultTable) Record(f sim.Fault) bool {
	step := sim.Step{Time: t.World.Now}
	switch f.Kind {
	case sim.CrashNode, sim.RestartNode, sim.PauseNode, sim.ResumeNode:
		recordProcessFault(&t.World.Nodes[f.Node-1], f.Kind, &step)
	case sim.SetLinks:
		for _, pair := range f.Pairs {
			t.changedLinks[pair] = f.Conditions
		}
		fallthrough
	default:
		t.World.Redo(t.World.Now, sim.Choice{}, &f, &step)
	}
	if step.Done {
		t.Publish(&step)
	}
	return step.Done
}

// recordProcessFault updates the recorded status of a node that runs as a real process, after a
// crash, restart, pause or resumption. kind says which of these happened. It also describes the
// change in step, in the form that the simulator would use. If the node already has that status,
// step.Done stays false.
func recordProcessFault(node *sim.Machine, kind sim.FaultKind, step *sim.Step) {
	step.Choice.Node, step.Done = node.ID, true
	switch {
	case kind == sim.CrashNode && node.Up:
		step.Choice.Kind, step.Stopped, node.Up, node.Paused = sim.Crash, node.ID, false, false
		node.Node = nil
	case kind == sim.RestartNode && !node.Up && node.DiskOf != node.ID:
		step.Choice.Kind, step.Stopped, step.Refusal = sim.Restart, node.ID, "its disk is another node's"
	case kind == sim.RestartNode && !node.Up:
		step.Choice.Kind, step.Node, step.Event, node.Up = sim.Restart, node.ID, protocols.Recovered{}, true
		node.Node = RemoteNode{}
	case kind == sim.PauseNode && node.Up && !node.Paused:
		step.Choice.Kind, node.Paused = sim.Pause, true
	case kind == sim.ResumeNode && node.Paused:
		step.Choice.Kind, node.Paused = sim.Resume, false
	default:
		step.Done = false
	}
}

// RemoteNode is a placeholder for a node that runs in another process. Its presence in the table of
// node statuses (FaultTable) means that the process is up.
type RemoteNode struct{}

// Step does nothing, and is never called. It exists to satisfy protocols.Node.
func (RemoteNode) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// Repaired always reports false. Whether a real node has recovered the data that its disk lost is
// known only from its trace, after the run.
func (RemoteNode) Repaired() bool { return false }

// simulatorBackend adapts the simulator to the Backend interface, through which a scenario's faults
// are injected. It also tracks which node is the leader.
type simulatorBackend struct {
	*sim.Simulator
	execution *Execution
}

// Leader returns the node that announced itself as leader in the highest term, or 0 if it is down. Of a program whose
// word does not count, it returns the node that has last begun to behave like a leader.
func (s simulatorBackend) Leader() protocols.NodeID {
	x := s.execution
	if guest.LeaderNote(&s.World.Setup().Protocol) != guest.PresumedLeader {
		return x.recorder.Leader()
	}
	if x.presumedLeader == 0 || !s.World.Nodes[x.presumedLeader-1].Up {
		return 0
	}
	return x.presumedLeader
}

// SendAdminRequest makes a simulated client send command, a membership change or a leadership
// transfer. contacts lists the nodes that the client tries, in order, and number identifies the
// request among the run's client operations.
func (s simulatorBackend) SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, number int, command protocols.Command) {
	s.Submit(client, contacts, number, command)
}

// Finish is called at the end of a run to collect any results that only the execution engine knows.
// The simulator has none, because its observers have seen every step, so the report is empty.
func (simulatorBackend) Finish(context.Context) (BackendReport, error) { return BackendReport{}, nil }

// createBackend builds the cluster that `setup` describes, and sets x.backend to the engine that
// will run it. The engine is the simulator, unless options.NewBackend supplies another, such as one
// that uses real processes. The argument `service` is the protocol that the servers run.
func (x *Execution) createBackend(setup *sim.Setup, service protocols.Protocol, options Options) error {
	world, err := sim.NewWorld(setup)
	if err != nil {
		return err
	}
	for i, node := range x.run.Cluster.Nodes {
		clock := x.run.Cluster.Clocks[node.Name]
		world.Nodes[i].Clock = sim.Clock{Reading: clock.Skew, Drift: clock.Drift}
	}
	if options.NewBackend == nil {
		config := simulatorConfig(x.run, options.Seed)
		if setup.Protocol.Lab.RunStep != nil { // See watchdog.Watched. An adapter checks its own replays.
			config.AuditFirst = auditedSteps(options.Seed)
		}
		x.sim = sim.NewSimulator(world, config)
		x.backend = simulatorBackend{x.sim, x}
		return nil
	}
	if x.run.Service != nil {
		return fmt.Errorf("the clients of a real cluster cannot send the requests of %s, which has a Service of its own", x.run.Protocol)
	}
	if slices.ContainsFunc(x.run.Clients, func(c spec.Client) bool { return c.Pool != "" }) {
		return errors.New("only simulated clients can have a `pool`")
	}
	for i := range world.Clients {
		world.Clients[i].Script = nil // The real clients keep track of their own scripts.
	}
	x.table = NewFaultTable(world, &x.run.Links)
	x.backend, err = options.NewBackend(BackendConfig{
		Run: x.run, Service: service, Clients: setup.Clients, Table: x.table, OnRefusal: func() { x.nemesis.Refuse() },
	})
	return err
}

// plannedFaults says what has become of each fault of the timeline.
func (x *Execution) plannedFaults() (faults []record.PlannedFault) {
	for i := range x.run.Timeline {
		entry := &x.run.Timeline[i]
		if entry.Action.Kind() == "" {
			continue
		}
		f := record.PlannedFault{Notation: entry.Notation(x.run), At: entry.At, WasPlayed: x.nemesis.WasPlayed(i)}
		f.LeaderAwaitedUntil = x.nemesis.LeaderAwaitedUntil(i)
		faults = append(faults, f)
	}
	return faults
}

// World returns the current state of the cluster: its nodes, network and clients. The state belongs
// to x, so clone it to keep or change it.
func (x *Execution) World() *sim.World {
	if x.table != nil {
		return x.table.World
	}
	return x.sim.World
}

// Watch adds an observer, which sees each later step of the run.
func (x *Execution) Watch(o sim.Observer) {
	if x.table != nil {
		x.table.Watch(o)
	} else {
		x.sim.Watch(o)
	}
}

// stepCount returns how many steps the run has taken so far. A step is one event, such as the
// delivery of a message or a fault.
func (x *Execution) stepCount() uint64 {
	if x.table != nil {
		return x.table.Steps
	}
	return x.sim.Steps
}

// WithDuration returns a copy of run that ends at newEnd. The periods of random faults and random
// operations are lengthened or shortened by as much as the run is. Scripted events keep their
// times.
func WithDuration(run spec.Run, newEnd time.Duration) spec.Run {
	later, last := newEnd-run.Until, time.Duration(0)
	run.Until, run.Random = newEnd, slices.Clone(run.Random)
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
