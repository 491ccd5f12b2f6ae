package nodetrace

import (
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/registry"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// NewCodec returns a codec for all types that real nodes send, store and write to their traces. It
// covers every protocol in the given catalog.
func NewCodec(protocolCatalog registry.Catalog) (*codec.Codec, error) {
	return codec.NewCodec(protocolCatalog.Types(), sim.Types())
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
func newSetup(protocolCatalog registry.Catalog, config *trace.Live, mutant string) (*sim.Setup, error) {
	s := &sim.Setup{Tick: config.Tick, Members: config.Members, NewStateMachine: machines()[config.Machine]}
	var err error
	if s.Protocol, err = protocolCatalog.Lookup(config.Protocol); err != nil {
		return nil, err
	}
	if s.Parameters, err = protocols.ParameterValues(s.Protocol, config.Parameters); err != nil {
		return nil, err
	}
	if newMachine := s.Protocol.NewMachine; newMachine != nil {
		s.NewStateMachine = func() protocols.StateMachine { return newMachine(nil) }
	}
	if s.NewStateMachine == nil {
		return nil, fmt.Errorf("no state machine %q; %s", config.Machine, hint.For(config.Machine, slices.Sorted(maps.Keys(machines()))))
	}
	for _, id := range config.Nodes {
		s.Names = append(s.Names, fmt.Sprintf("n%d", id))
	}
	if mutant == "" {
		return s, nil
	}
	m, err := protocolCatalog.Mutant(mutant)
	if err != nil {
		return nil, err
	}
	if m.Protocol != "" && m.Protocol != config.Protocol {
		return nil, fmt.Errorf("mutant %s is for protocol %s, not %s", mutant, m.Protocol, config.Protocol)
	}
	s.Wrap = m.Wrap
	return s, nil
}

// NewNode creates a protocol node from config, the configuration of a real node, looking up the
// protocol in protocolCatalog. mutant names a deliberately injected bug, or is "" for none. NewNode
// returns an error if config has an unknown name, or if the protocol rejects it.
func NewNode(protocolCatalog registry.Catalog, config *trace.Live, mutant string) (protocols.Node, error) {
	s, err := newSetup(protocolCatalog, config, mutant)
	if err != nil {
		return nil, err
	}
	node, err := s.Protocol.New(protocols.Config{
		Self: config.Self, Nodes: config.Nodes, Members: config.Members, Machine: s.NewStateMachine(), Tick: config.Tick, Parameters: s.Parameters,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", config.Protocol, err)
	}
	if s.Wrap != nil {
		node = s.Wrap(node)
	}
	return node, nil
}
