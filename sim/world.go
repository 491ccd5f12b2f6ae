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
)

// Setup is the part of a world that never changes: the nodes and clients, and how nodes are
// created. Clones of a world share it.
type Setup struct {
	// Protocol is the protocol that the nodes run.
	Protocol protocols.Protocol
	// Tick is every node's Config.Tick.
	Tick time.Duration
	// Parameters is every node's Config.Parameters.
	Parameters map[string]string
	// Names holds the names of the nodes. Node i is at index i-1.
	Names []string
	// Members holds the initial voters, or is nil if all nodes vote.
	Members []protocols.NodeID
	// NewStateMachine creates a node's state machine. It is nil if the protocol replicates nothing.
	NewStateMachine func() protocols.StateMachine
	// Wrap, if not nil, is applied to every new node, for example to plant a mutant.
	Wrap func(protocols.Node) protocols.Node
	// SkipConfigCheck makes nodes accept any edited configuration. See
	// protocols.Mutant.SkipConfigCheck.
	SkipConfigCheck bool
	// Links overrides the protocol's kind of link unless it is "".
	Links protocols.LinkKind
	// Clients holds the clients in their initial state. Client i is at index i-1.
	Clients []Client
	// Codec knows the types of the protocol and its state machine, and those of Types.
	Codec *codec.Codec
}

// Servers returns the number of nodes that run the protocol itself. They come first; the remaining
// nodes are applications, which cannot be members.
func (s *Setup) Servers() int { return len(s.Names) - s.Protocol.Lab.Applications }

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
	// Calls holds the calls that are in flight or waiting at a node.
	Calls []Call
	// Timers is the ID of the last timer that was set.
	Timers uint64
	// LastCall is the ID of the last call that was made.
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
	// Newer is true if the node was started with Edit.Newer.
	Newer bool
	// Node is the protocol's state, or nil while the node is down.
	Node protocols.Node
	// Disk is the node's disk.
	Disk Disk
	// DiskOf is the node that the disk belongs to. It differs from ID after ExchangeDisks.
	DiskOf protocols.NodeID
	// Timers holds the timers that are set.
	Timers []PendingTimer
	// Clock is the node's own clock.
	Clock Clock
}

// World is a State together with the Setup that is needed to step it. The same state and choice
// always give the same step.
type World struct {
	State
	setup *Setup
	// edits holds the edited configurations. Clones share the map, so it is never changed in place.
	edits map[protocols.NodeID]Edit
}

// NewWorld returns a world in which every node is down and nothing is in flight. It returns an
// error if the protocol rejects its parameters.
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

// Setup returns the world's Setup, which the caller must not change.
func (w *World) Setup() *Setup { return w.setup }

// Clone returns a deep copy of the world, which shares only its Setup.
func (w *World) Clone() *World {
	return &World{State: w.setup.Codec.Clone(w.State).(State), setup: w.setup, edits: w.edits}
}

// Name returns the name of a node, or "" if there is no such node.
func (s *Setup) Name(id protocols.NodeID) string {
	if id == 0 || int(id) > len(s.Names) {
		return ""
	}
	return s.Names[id-1]
}

func (w *World) machine(id protocols.NodeID) *Machine { return &w.Nodes[id-1] }

func (w *World) client(id protocols.ClientID) *Client { return &w.Clients[id-1] }

// NewNode creates a node as at every start, with the given edit to its configuration. It returns an
// error if a parameter is invalid or the edit changes a fixed setting.
func (s *Setup) NewNode(id protocols.NodeID, edit Edit) (protocols.Node, error) {
	config := protocols.Config{
		Self: id, Members: slices.Clone(s.Members), Tick: cmp.Or(edit.Tick, s.Tick), Parameters: s.Parameters,
	}
	if edit.Parameters != nil {
		config.Parameters = map[string]string{}
		maps.Copy(config.Parameters, s.Parameters)
		maps.Copy(config.Parameters, edit.Parameters)
	}
	own, began := s.Protocol.FixedSettings(config.Tick, config.Parameters), s.Protocol.FixedSettings(s.Tick, s.Parameters)
	switch {
	case s.SkipConfigCheck && edit.Peers != nil:
		config.Members = slices.Clone(edit.Peers)
	case !s.SkipConfigCheck && own != began:
		return nil, fmt.Errorf("its configuration says %q, but its cluster began with %q", own, began)
	}
	for i := range s.Names {
		config.Nodes = append(config.Nodes, protocols.NodeID(i+1))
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

// Valid reports whether a choice refers only to nodes and clients that exist. A valid choice need
// not be enabled.
func (w *World) Valid(c Choice) bool {
	nodes, clients := protocols.NodeID(len(w.Nodes)), protocols.ClientID(len(w.Clients))
	switch c.Kind {
	case Deliver, Drop, Duplicate, Corrupt, Break:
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

// Apply makes one choice and records the result in step. If the choice is not enabled, nothing
// changes and step.Done is false.
func (w *World) Apply(c Choice, step *Step) {
	step.reset()
	step.Choice = c
	if !w.Valid(c) {
		return
	}
	switch c.Kind {
	case Deliver:
		w.deliver(c, step)
	case Drop, Duplicate, Corrupt, Break:
		w.applyNetworkFault(c, step)
	case Fire:
		w.fire(c, step)
	case Sync:
		w.sync(c, step)
	case FailSync, Crash:
		w.crash(c, step)
	case Restart:
		w.restart(c, step)
	case Pause, Resume:
		machine := w.machine(c.Node)
		step.Done = machine.Up && machine.Paused != (c.Kind == Pause)
		machine.Paused = machine.Up && c.Kind == Pause
	case Invoke:
		w.invoke(c.Client, step)
	case Arrive:
		w.arrive(c.ID, step)
	case Expire:
		w.expire(c, step)
	case Lose:
		w.lose(c.ID, step)
	}
}
