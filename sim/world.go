package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/box"
)

// Setup is the part of a simulated system that never changes: its nodes and clients, and how nodes
// are created. All copies of the system's state share it.
type Setup struct {
	// Protocol is the protocol that the nodes run.
	Protocol protocols.Protocol
	// Tick is the unit in which the protocol's timeouts are given.
	Tick time.Duration
	// Parameters holds the values of the protocol's parameters, which all nodes share.
	Parameters map[string]string
	// Names holds the names of the nodes. Node i is at index i-1.
	Names []string
	// Members holds the initial voters, or is nil if all nodes vote.
	Members []protocols.NodeID
	// NewStateMachine creates a node's state machine. It is nil if the protocol replicates nothing.
	NewStateMachine func() protocols.StateMachine
	// Wrap, if not nil, is applied to every new node, for example to plant a bug for mutation
	// testing.
	Wrap func(protocols.Node) protocols.Node
	// SkipConfigCheck is a planted bug: a node starts even if its configuration conflicts with the
	// cluster's.
	SkipConfigCheck bool
	// Links says whether the network is TCP-like or UDP-like. If it is "", the protocol decides.
	Links protocols.LinkKind
	// Clients holds the clients in their initial state. Client i is at index i-1.
	Clients []Client
	// Codec copies and encodes values. It must know the types of the protocol, of its state machine
	// and of this package (see Types).
	Codec *codec.Codec
}

// Servers returns the number of nodes that run the protocol itself. They have the lowest IDs. Any
// remaining nodes run applications that use the cluster as a service, and cannot become its
// members.
func (s *Setup) Servers() int { return len(s.Names) - s.Protocol.Lab.Applications }

// NodeIDs returns a new slice with the IDs of all nodes, in ascending order.
func (s *Setup) NodeIDs() []protocols.NodeID {
	ids := make([]protocols.NodeID, len(s.Names))
	for i := range ids {
		ids[i] = protocols.NodeID(i + 1)
	}
	return ids
}

// State is the state of the whole simulated system, as plain data.
type State struct {
	// Now is the simulated time. Only the scheduler advances it.
	Now time.Duration
	// Nodes holds the nodes. Node i is at index i-1.
	Nodes []Machine
	// Network holds the links between the nodes.
	Network network.Network
	// Clients holds the clients. Client i is at index i-1.
	Clients []Client
	// Calls holds the clients' requests that are in flight or waiting at a node, or whose reply is
	// in flight.
	Calls []Call
	// Timers is the ID of the last timer that was set.
	Timers uint64
	// LastCall is the ID of the last request that any client sent.
	LastCall uint64
}

// Machine is one simulated machine: a node with its disk, timers and clock.
type Machine struct {
	// ID identifies the node.
	ID protocols.NodeID
	// Up is true while the node is running or paused.
	Up bool
	// Paused is true while the node handles no events.
	Paused bool
	// Newer is true if the node behaves like a newer version of the program, as in a rolling
	// upgrade.
	Newer bool
	// Node is the protocol's state, or nil while the node is down.
	Node protocols.Node
	// Disk is the node's disk.
	Disk Disk
	// DiskOf is the node that the disk belongs to. It differs from ID after a fault has swapped the
	// disks of two nodes.
	DiskOf protocols.NodeID
	// Timers holds the timers that are set.
	Timers []PendingTimer
	// Clock is the node's own clock.
	Clock Clock
}

// World is a whole simulated system of nodes, disks, network and clients: its current State
// together with its fixed Setup. It is deterministic: the same event in the same state always has
// the same result.
type World struct {
	State
	setup *Setup
	// edits holds the changes that faults have made to each node's configuration. Clones of the
	// World share the map, so it is never changed in place.
	edits map[protocols.NodeID]Edit
	// preemptions holds the latest PreemptNode fault of each node. It is shared like edits.
	preemptions map[protocols.NodeID]protocols.Preemption
	// events allocates the events that nodes receive. A clone of the World has its own.
	events eventAllocators
}

// eventAllocators allocates the frequent kinds of event, many at a time.
type eventAllocators struct {
	received  box.Allocator[protocols.Event, protocols.Received]
	fired     box.Allocator[protocols.Event, protocols.TimerFired]
	requested box.Allocator[protocols.Event, protocols.Requested]
	persisted box.Allocator[protocols.Event, protocols.Persisted]
}

// NewWorld returns a simulated system in which every node is down and nothing is in flight. It
// returns an error if the protocol rejects its parameters.
func NewWorld(setup *Setup) (*World, error) {
	kind := setup.Links
	if kind == "" {
		kind = setup.Protocol.Links
	}
	w := &World{setup: setup}
	w.Network = *network.New(len(setup.Names), kind)
	w.Clients = slices.Clone(setup.Clients)
	for i := range setup.Names {
		id := protocols.NodeID(i + 1)
		if _, err := setup.NewNode(id, Edit{}); err != nil {
			return nil, fmt.Errorf("%s: %w", setup.Protocol.Name, err)
		}
		w.Nodes = append(w.Nodes, Machine{ID: id, DiskOf: id})
	}
	return w, nil
}

// Setup returns the fixed part of the simulated system, such as its protocol and the names of its
// nodes. The caller must not change it.
func (w *World) Setup() *Setup { return w.setup }

// Clone returns a deep copy of the simulated system, which shares only the fixed Setup with the
// original.
func (w *World) Clone() *World {
	return &World{State: w.setup.Codec.Clone(w.State).(State), setup: w.setup, edits: w.edits, preemptions: w.preemptions}
}

// Name returns the name of a node, or "" if there is no such node.
func (s *Setup) Name(id protocols.NodeID) string {
	if id == 0 || int(id) > len(s.Names) {
		return ""
	}
	return s.Names[id-1]
}

// machine returns the simulated machine on which the node with the given ID runs.
func (w *World) machine(id protocols.NodeID) *Machine { return &w.Nodes[id-1] }

// client returns the simulated client with the given ID.
func (w *World) client(id protocols.ClientID) *Client { return &w.Clients[id-1] }

// ParametersWith returns the parameters of a node that has the given ones of its own. The caller must not
// change the result.
func (s *Setup) ParametersWith(own map[string]string) map[string]string {
	if own == nil {
		return s.Parameters
	}
	parameters := map[string]string{}
	maps.Copy(parameters, s.Parameters)
	maps.Copy(parameters, own)
	return parameters
}

// NewNode creates a node in its initial state, as happens at every start, with the given changes to
// its configuration. It returns an error if a parameter is invalid, or if the changes affect a
// setting on which all nodes must agree.
func (s *Setup) NewNode(id protocols.NodeID, edit Edit) (protocols.Node, error) {
	config := protocols.Config{
		Self: id, Nodes: s.NodeIDs(), Members: slices.Clone(s.Members), Tick: cmp.Or(edit.Tick, s.Tick), Parameters: s.ParametersWith(edit.Parameters),
	}
	switch {
	case s.SkipConfigCheck && edit.Peers != nil:
		config.Members = slices.Clone(edit.Peers)
	case !s.SkipConfigCheck && (edit.Tick != 0 || edit.Parameters != nil):
		own, began := s.Protocol.FixedSettings(config.Tick, config.Parameters), s.Protocol.FixedSettings(s.Tick, s.Parameters)
		switch {
		case own == began:
		case began == "":
			return nil, fmt.Errorf("its configuration says %q, but its cluster began without those settings", own)
		case own == "":
			return nil, fmt.Errorf("its configuration lacks %q, with which its cluster began", began)
		default:
			return nil, fmt.Errorf("its configuration says %q, but its cluster began with %q", own, began)
		}
	}
	if s.NewStateMachine != nil {
		config.Machine = s.NewStateMachine()
	}
	node, err := s.Protocol.New(config)
	if err != nil {
		return nil, err
	}
	if s.Wrap != nil {
		node = s.Wrap(node)
	}
	return node, nil
}

// Valid reports whether the event c refers only to nodes and clients that exist. A valid event may
// still be impossible in the current state.
func (w *World) Valid(c Choice) bool {
	nodes, clients := protocols.NodeID(len(w.Nodes)), protocols.ClientID(len(w.Clients))
	switch c.Kind {
	case Deliver, Trickle, Drop, Duplicate, Corrupt, Break:
		return c.Node >= 1 && c.Node <= nodes && c.Peer >= 1 && c.Peer <= nodes && c.Node != c.Peer
	case Fire, Sync, FailSync, Crash, Restart, Pause, Resume:
		return c.Node >= 1 && c.Node <= nodes
	case Invoke, Expire:
		return c.Client >= 1 && c.Client <= clients
	case Arrive, Lose:
		return true
	}
	return false
}

// Apply makes the event c happen, such as a packet's delivery or a crash, and records what happened
// in step. If the event is impossible in the current state, nothing changes and step.Done is false.
func (w *World) Apply(c Choice, step *Step) {
	step.reset()
	step.Choice = c
	if w.Valid(c) {
		w.apply(step)
	}
}

// apply is Apply for a valid event that is already in step.Choice, with the rest of step reset. The
// simulator calls it directly, because copying a Choice is slow.
func (w *World) apply(step *Step) {
	switch c := &step.Choice; c.Kind {
	case Deliver:
		w.deliver(c, step)
	case Trickle:
		w.trickle(c, step)
	case Drop, Duplicate, Corrupt, Break:
		w.applyNetworkFault(*c, step)
	case Fire:
		w.fire(c, step)
	case Sync:
		w.sync(c, step)
	case FailSync, Crash:
		w.crash(*c, step)
	case Restart:
		w.restart(*c, step)
	case Pause, Resume:
		machine := w.machine(c.Node)
		step.Done = machine.Up && machine.Paused != (c.Kind == Pause)
		machine.Paused = machine.Up && c.Kind == Pause
	case Invoke:
		w.invoke(c.Client, step)
	case Arrive:
		w.arrive(c.ID, step)
	case Expire:
		w.expire(*c, step)
	case Lose:
		w.lose(c.ID, step)
	}
}

// Capabilities returns what the cluster can do.
func (s *Setup) Capabilities() protocols.Capabilities {
	return s.Protocol.Capabilities(s.ServerConfig(nil))
}

// Guarantees returns what the protocol promises with the shared parameters.
func (s *Setup) Guarantees() protocols.Guarantees {
	if s.Protocol.Lab.Guarantees == nil {
		return protocols.Guarantees{}
	}
	return s.Protocol.Lab.Guarantees(s.ServerConfig(nil))
}

// ServerConfig returns the configuration of the first server, without a state machine. own overrides
// the shared parameters, and may be nil.
func (s *Setup) ServerConfig(own map[string]string) protocols.Config {
	return protocols.Config{Self: 1, Nodes: s.NodeIDs(), Tick: s.Tick, Members: s.Members, Parameters: s.ParametersWith(own)}
}
