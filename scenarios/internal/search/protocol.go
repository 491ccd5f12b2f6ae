package search

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
)

// Subject is what the model checker examines: a protocol, possibly with a planted bug, and the
// checks of its client history.
type Subject struct {
	// Protocol is the protocol that the nodes run.
	Protocol protocols.Protocol
	// Mutant is the bug to plant in all nodes, or the zero Mutant. If Mutant.Wrap is nil but its
	// other fields are set, the search uses the bounds that expose the bug but does not plant it,
	// as a control.
	Mutant protocols.Mutant
	// Codec encodes model states. It must know all types of the protocol, the simulator and the
	// model.
	Codec *codec.Codec
	// Specification is nil unless the protocol has one.
	Specification *Specification
	// History, if not nil, returns the checks of the client history for a cluster whose nodes have the given configuration.
	History func(protocols.Config) *nodes.HistoryChecks
}

// A Specification is a formal model with which each step of a node can be compared.
type Specification struct {
	// Property is violated by a step that it forbids.
	Property string
	// Protocols names those that implement it.
	Protocols []string
	// New returns its state for one node.
	New   func(id protocols.NodeID, config *nodes.Config) nodes.Spec
	Types protocols.Types
}

// config returns a partial configuration for the model checker. Only the protocol, the planted bug
// and the codec are set.
func (s *Subject) config() nodes.Config {
	return nodes.Config{
		Protocol: s.Protocol, Codec: s.Codec,
		Wrap: s.Mutant.Wrap, SkipConfigCheck: s.Mutant.Wrap != nil && s.Mutant.SkipConfigCheck,
	}
}

// mutantDefaults returns the default settings to use when the model checker looks for a
// deliberately planted bug (a mutant), or nil if none is planted. They turn off the comparison with
// the protocol's formal specification. The counterexample then shows the harm that the bug does,
// and not just its first deviation from the specification.
func (s *Subject) mutantDefaults() map[string]string {
	if s.Mutant.Wrap == nil {
		return nil
	}
	return map[string]string{"refine": "off"}
}

// ProtocolModel defines a model for the model checker: a small cluster that runs the protocol in s,
// with generated clients. The protocol supplies the default limits of the search, such as the
// number of crashes. If s plants a deliberate bug in the protocol, the limits that are known to
// expose the bug apply as well.
func ProtocolModel(s Subject) *explore.Definition {
	name := s.Protocol.Name
	defaults := []map[string]string{defaultLimits, fittingDefaults(s.Protocol), s.Protocol.Lab.CheckBounds}
	if s.Mutant.CheckedProtocol() == name {
		if s.Mutant.Check.DefaultModel == "" {
			// Edits double the number of states, and few bugs need them.
			defaults = append(defaults, map[string]string{"edits": "0"}, s.mutantDefaults())
		}
		defaults = append(defaults, s.Mutant.Check.Bounds)
	}
	return &explore.Definition{
		Name: name, Summary: s.Protocol.Summary, Parameters: withDefaults(AllSettings(s.Protocol, s.Specification), defaults...),
		New: func(values explore.Values) (explore.Model, error) { return s.newClusterModel(values) },
	}
}

// fittingDefaults returns the settings that suit a protocol which declares no bounds.
func fittingDefaults(protocol protocols.Protocol) map[string]string {
	settings := map[string]string{}
	if protocol.HasLeader() && protocol.Lab.CheckBounds == nil && protocol.Lab.CheckModels == nil {
		settings["start"] = "leader" // Without timers there would be no election, and with them it multiplies the states.
	}
	return settings
}

// starts maps each value of the model checker's setting "start", which says in what state the
// search begins, to the corresponding nodes.Start.
var starts = map[string]nodes.Start{"boot": nodes.StartAtBoot, "rest": nodes.StartAtRest, "leader": nodes.StartWithLeader}

// newClusterModel returns a model of a cluster and its clients for the model checker to explore.
// values holds the model's settings, such as the numbers of nodes and clients.
func (s *Subject) newClusterModel(values explore.Values) (explore.Model, error) {
	config := s.config()
	protocol, nodeCount, given := config.Protocol, values.Int("nodes"), map[string]string{}
	for _, p := range protocolSettings(protocol) {
		given[p.Name] = values[p.Name]
	}
	keyCount := 2 * nodeCount // With this many keys, most nodes own at least one.
	if given["ranges"] == onePerNode {
		// The parameter lists the boundaries between the nodes' ranges, so node 1 owns the key k1, node 2 owns k2, and so on.
		keyCount, given["ranges"] = nodeCount, strings.Join(spec.NumberedNames("k", nodeCount)[1:], ",")
	}
	var err error
	if config.Parameters, err = protocols.ParameterValues(protocol, given); err != nil {
		return nil, err
	}
	config.Protocol.Links, config.Tick = protocols.LinkKind(values["links"]), 200*time.Millisecond
	config.NewStateMachine, config.Start = kv.Factory(protocol, nil), starts[values["start"]]
	if protocol.SupportsLearners {
		servers, voters := nodeCount-protocol.Lab.Applications, values.Int("members")
		if voters > servers {
			return nil, &protocols.ParameterError{Name: "members", Value: values["members"], Must: fmt.Sprintf("no more than the nodes that can vote, of which there are %d", servers)}
		}
		for i := range voters {
			config.Members = append(config.Members, protocols.NodeID(i+1))
		}
	}
	if values.Int("first") > nodeCount {
		return nil, &protocols.ParameterError{Name: "first", Value: values["first"], Must: fmt.Sprintf("one of the %d nodes", nodeCount)}
	}
	first := protocols.Config{Self: 1, Members: config.Members, Tick: config.Tick, Parameters: config.Parameters}
	for i := range nodeCount {
		config.Names, first.Nodes = append(config.Names, "n"+strconv.Itoa(i+1)), append(first.Nodes, protocols.NodeID(i+1))
	}
	if s.History != nil {
		config.History = s.History(first)
	}
	for i := range values.Int("clients") {
		config.Clients = append(config.Clients, newClient(i, values, protocol.Lab.Service))
	}
	if values["keys"] == "all" && UsesTransactions(protocol) {
		for _, client := range config.Clients {
			for i, command := range client.Commands {
				client.Commands[i] = spreadOverKeys(command.(kv.Command), keyCount)
			}
		}
	}
	return newBoundedModel(config, values, s.Specification)
}

// onePerNode is a special value of the commit protocols' parameter "ranges", which assigns keys to
// nodes. It makes each node of a model-checked cluster own exactly one key.
const onePerNode = "nodes"

// newClient returns the client with index i, counted from 0, for a model-checked cluster. The
// second argument holds the model's settings, which determine which nodes the client contacts and
// which operations it issues. service is nil for a key-value store.
func newClient(i int, values explore.Values, service *protocols.Service) nodes.Client {
	c, nodeCount := nodes.Client{Name: "c" + strconv.Itoa(i+1)}, values.Int("nodes")
	for n := range nodeCount {
		if n == 0 || values["contacts"] != "own" {
			c.Contacts = append(c.Contacts, protocols.NodeID((values.Int("first")-1+i+n)%nodeCount+1))
		}
	}
	if values["contacts"] == "back" {
		slices.Reverse(c.Contacts)
	}
	operations := values.Int("operations")
	if values["asks"] == "sides" && i%2 == 0 {
		operations = 1
	}
	for n := range operations {
		if service != nil {
			c.Commands = append(c.Commands, service.Requests[(i+n)%len(service.Requests)])
		} else {
			c.Commands = append(c.Commands, newCommand(values["asks"], i, n))
		}
	}
	return c
}

// newCommand returns the n-th command that a client sends during model checking. Both n and the
// client's number count from 0. workload names the mix of commands: for example, "writes" gives
// only writes, and "swaps" only compare-and-swaps.
func newCommand(workload string, client, n int) protocols.Command {
	value := fmt.Sprintf("c%d.%d", client+1, n+1)
	isReader := client%2 == 1
	switch {
	case workload == "swaps":
		return kv.Command{Op: kv.CAS, Key: "x", Value: value, Absent: true}
	case workload == "turns" && (client+n)%2 == 1, (workload == "sides" || workload == "parts") && isReader:
		return kv.Command{Op: kv.Get, Key: "x"}
	}
	return kv.Command{Op: kv.Put, Key: "x", Value: value}
}

// UsesTransactions reports whether the clients in a ProtocolModel can send list-append transactions. Only those
// involve several nodes of a sharded protocol.
func UsesTransactions(protocol protocols.Protocol) bool {
	return protocol.Sharded && protocol.Lab.Service == nil
}

// spreadOverKeys turns a command into a transaction on the keys k1, k2 and so on. A read reads each of them,
// a write appends to each, and a compare-and-set does both.
func spreadOverKeys(command kv.Command, keyCount int) (t kv.Transaction) {
	for _, key := range spec.NumberedNames("k", keyCount) {
		if command.Op != kv.Put {
			t.Commands = append(t.Commands, kv.Command{Op: kv.Get, Key: key})
		}
		if command.Op != kv.Get {
			t.Commands = append(t.Commands, kv.Command{Op: kv.Append, Key: key, Value: command.Value})
		}
	}
	return t
}
