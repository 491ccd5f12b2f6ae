package recorded

import (
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// NewCodec returns a codec for all types that real nodes send, store and write to their traces. It
// covers every protocol in the given catalog.
func NewCodec(known catalog.Catalog) (*codec.Codec, error) {
	return codec.NewCodec(known.Types(), sim.Types())
}

// machines returns the constructors of the state machines that a real node can replicate, by name.
func machines() map[string]func() protocols.StateMachine {
	return map[string]func() protocols.StateMachine{
		"journal": func() protocols.StateMachine { return kv.NewJournal() },
		"kv":      func() protocols.StateMachine { return kv.NewKV() },
	}
}

// newSetup returns the cluster-wide settings from a node's recorded configuration, with defaults
// for missing parameters. mutant names a deliberately injected bug, or is "". It returns an error
// if the protocol, a parameter, the state machine or the mutant is unknown.
func newSetup(known catalog.Catalog, l *trace.Live, mutant string) (*sim.Setup, error) {
	s := &sim.Setup{Tick: l.Tick, Members: l.Members, NewStateMachine: machines()[l.Machine]}
	var err error
	if s.Protocol, err = known.Lookup(l.Protocol); err != nil {
		return nil, err
	}
	if s.Parameters, err = catalog.Parameters(s.Protocol, l.Parameters); err != nil {
		return nil, err
	}
	if newMachine := s.Protocol.NewMachine; newMachine != nil {
		s.NewStateMachine = func() protocols.StateMachine { return newMachine(nil) }
	}
	if s.NewStateMachine == nil {
		return nil, fmt.Errorf("no state machine %q; %s", l.Machine, hint.For(l.Machine, slices.Sorted(maps.Keys(machines()))))
	}
	for _, id := range l.Nodes {
		s.Names = append(s.Names, fmt.Sprintf("n%d", id))
	}
	if mutant == "" {
		return s, nil
	}
	m, err := known.Mutant(mutant)
	if err != nil {
		return nil, err
	}
	if m.Protocol != "" && m.Protocol != l.Protocol {
		return nil, fmt.Errorf("mutant %s is for protocol %s, not %s", mutant, m.Protocol, l.Protocol)
	}
	s.Wrap = m.Wrap
	return s, nil
}

// NewNode creates a protocol node from the given configuration of a real node, looking up the
// protocol in the catalog. The last argument names a deliberately injected bug, or is "" for none.
// NewNode returns an error if the configuration has an unknown name, or if the protocol rejects it.
func NewNode(known catalog.Catalog, l *trace.Live, mutant string) (protocols.Node, error) {
	s, err := newSetup(known, l, mutant)
	if err != nil {
		return nil, err
	}
	node, err := s.Protocol.New(protocols.Config{
		Self: l.Self, Nodes: l.Nodes, Members: l.Members, Machine: s.NewStateMachine(), Tick: l.Tick, Parameters: s.Parameters,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Protocol, err)
	}
	if s.Wrap != nil {
		node = s.Wrap(node)
	}
	return node, nil
}
