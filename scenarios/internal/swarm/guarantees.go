package swarm

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// configOf returns the configuration of a run's first node with the given parameters. It reports false if those are
// invalid, which the run reports when it starts.
func configOf(run *spec.Run, protocol protocols.Protocol, given map[string]string) (protocols.Config, bool) {
	parameters, err := protocols.ParameterValues(protocol, given)
	return protocols.Config{Self: 1, Nodes: run.Cluster.IDs(), Members: run.Cluster.Members, Tick: run.Cluster.Tick, Parameters: parameters}, err == nil
}

// GuaranteesOf returns what the protocol promises on the cluster of run with the given parameters.
func GuaranteesOf(run *spec.Run, protocol protocols.Protocol, given map[string]string) protocols.Guarantees {
	if config, isValid := configOf(run, protocol, given); isValid && protocol.Lab.Guarantees != nil {
		return protocol.Lab.Guarantees(config)
	}
	return protocols.Guarantees{}
}

// CapabilitiesOf returns what the cluster of run can do.
func CapabilitiesOf(run *spec.Run, protocol protocols.Protocol) protocols.Capabilities {
	if config, isValid := configOf(run, protocol, run.Parameters); isValid {
		return protocol.Capabilities(config)
	}
	return protocols.Capabilities{}
}

// ProgressesWithout reports whether the protocol guarantees progress while the given node is down.
func ProgressesWithout(run *spec.Run, protocol protocols.Protocol, node protocols.NodeID) bool {
	config, isValid := configOf(run, protocol, run.Parameters)
	return isValid && protocol.GuaranteesProgress(config.Parameters, config.Voters(), without(config.Nodes, node))
}

func (s *swarm) progressesWithout(node protocols.NodeID) bool {
	return ProgressesWithout(s.run, s.protocol, node)
}

// othersCanRepair reports whether the protocol guarantees that a node recovers the data that its disk has lost.
func (s *swarm) othersCanRepair(node protocols.NodeID) bool {
	config, isValid := configOf(s.run, s.protocol, s.run.Parameters)
	return isValid && s.protocol.GuaranteesRepair(config.Parameters, config.Voters(), config.Nodes, without(config.Nodes, node))
}

func without(nodes []protocols.NodeID, node protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool { return id == node })
}
