package swarm

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Before any fault, a swarm draws the workload, the number of nodes, the protocol's parameters, and
// the speed of links and disks.

// extendWorkload adds random client operations to a run whose scenario lists only fixed ones,
// because faults rarely expose a bug while no request is in flight. Each client keeps issuing
// operations similar to its listed ones until the faults end. For half of the seeds, clients that
// write during the faults also delete keys.
func (s *swarm) extendWorkload() {
	run := s.run
	if s.can.HasOwnWorkload {
		return
	}
	if len(run.Random) == 0 && run.HasSwarm() {
		run.Random = imitateScript(run)
	}
	if s.below(2) == 0 || s.can.IsRemote { // Its clients cannot delete.
		return
	}
	run.Random = slices.Clone(run.Random)
	for i := range run.Random {
		// Operations after the faults test the recovery. A deletion cannot replace a write there,
		// because it is never large, and may write nothing if the key is absent.
		if run.Swarm.Until > 0 && run.Random[i].From >= run.Swarm.Until {
			continue
		}
		mix := run.Random[i].Mix
		at := slices.IndexFunc(mix, func(settings spec.Weight) bool { return settings.Kind == spec.Write })
		if at >= 0 && !slices.ContainsFunc(mix, func(settings spec.Weight) bool { return settings.Kind == spec.Delete }) {
			run.Random[i].Mix = append(slices.Clone(mix), spec.Weight{Kind: spec.Delete, Weight: max(1, mix[at].Weight/4)})
		}
	}
}

// operationsPerGenerator is roughly how many random operations are added while faults last, for
// each client and kind of operation, to a run that has only scripted ones.
const operationsPerGenerator = 16

// imitateScript returns generators of random operations that resemble a run's scripted ones. There
// is one for each client and kind of operation, and it uses the same keys as the script.
func imitateScript(run *spec.Run) []spec.Generator {
	var generators []spec.Generator
	settings := &run.Swarm
	for i := range run.Script {
		o := &run.Script[i]
		at := slices.IndexFunc(generators, func(g spec.Generator) bool { return g.Clients[0] == o.Client && g.Mix[0].Kind == o.Kind })
		if at < 0 {
			at = len(generators)
			generators = append(generators, spec.Generator{
				From: settings.From, Until: settings.Until, Interval: (settings.Until - settings.From) / operationsPerGenerator,
				Mix: []spec.Weight{{Kind: o.Kind, Weight: 1}}, Clients: []protocols.ClientID{o.Client},
			})
		}
		g := &generators[at]
		for _, key := range keysOf(o) {
			if !slices.Contains(g.Keys, key) {
				g.Keys = append(g.Keys, key)
			}
		}
	}
	return generators
}

// keysOf returns the keys that an operation reads or writes.
func keysOf(o *spec.Operation) []string {
	switch o.Kind {
	case spec.Transfer:
		return []string{o.Key, o.To}
	case spec.Transaction:
		var keys []string
		for _, step := range o.Lists {
			keys = append(keys, step.Key)
		}
		return keys
	}
	return []string{o.Key}
}

// drawClusterSize adds a random number of nodes to the run's cluster, up to the maximum that the
// scenario allows. If the scenario names its voters, the new nodes do not vote. Otherwise they
// vote, except that half of the seeds add them as learners if the protocol has learners.
func (s *swarm) drawClusterSize() {
	cluster, scenarioNodes := &s.run.Cluster, s.nodes
	if s.run.Swarm.MaxNodes <= scenarioNodes || len(s.run.Applications) > 0 {
		return
	}
	if s.protocol.SupportsLearners && cluster.Members == nil && s.below(2) == 0 {
		cluster.Members = s.shuffleNodes()
		slices.Sort(cluster.Members)
	}
	s.nodes += s.below(s.run.Swarm.MaxNodes - scenarioNodes + 1)
	cluster.Nodes = slices.Clone(cluster.Nodes)
	for id := scenarioNodes + 1; id <= s.nodes; id++ {
		name := fmt.Sprintf("n%d", id)
		for slices.ContainsFunc(cluster.Nodes, func(n spec.Node) bool { return n.Name == name }) {
			name += "x"
		}
		cluster.Nodes = append(cluster.Nodes, spec.Node{ID: protocols.NodeID(id), Name: name})
	}
	if s.run.Swarm.MaxDown == (scenarioNodes-1)/2 && cluster.Members == nil {
		s.run.Swarm.MaxDown = (s.nodes - 1) / 2 // At most a minority is down, as in the scenario.
	}
}

// toServer maps any node to a server, so that a fault can be aimed at a server. It returns id if
// that node is a server, and the ID of some server if it is an application that only uses the
// cluster.
func (s *swarm) toServer(id protocols.NodeID) protocols.NodeID {
	return (id-1)%protocols.NodeID(s.nodes-s.protocol.Lab.Applications) + 1
}

// drawParameters gives some of the protocol's parameters random values for this run. Each value
// comes from the list that the protocol suggests for random testing (Parameter.SwarmValues).
// Parameters that the scenario sets keep their values.
func (s *swarm) drawParameters() {
	drawn := map[string]string{}
	for _, p := range s.protocol.Parameters {
		if len(p.SwarmValues) > 0 && s.below(2) == 0 {
			drawn[p.Name] = p.SwarmValues[s.below(len(p.SwarmValues))]
		}
	}
	maps.Copy(drawn, s.run.Parameters)
	s.run.Parameters = drawn
}

// GuaranteesOf returns what the protocol promises on the cluster of run with the given parameters.
// Invalid parameters give the default guarantees; the run reports them when it starts.
func GuaranteesOf(run *spec.Run, protocol protocols.Protocol, given map[string]string) protocols.Guarantees {
	parameters, err := protocols.ParameterValues(protocol, given)
	if err != nil || protocol.Lab.Guarantees == nil {
		return protocols.Guarantees{}
	}
	return protocol.Lab.Guarantees(protocols.Config{Self: 1, Nodes: run.Cluster.IDs(), Tick: run.Cluster.Tick, Parameters: parameters})
}

// CapabilitiesOf returns what the cluster of run can do. Invalid parameters give nothing.
func CapabilitiesOf(run *spec.Run, protocol protocols.Protocol) protocols.Capabilities {
	parameters, err := protocols.ParameterValues(protocol, run.Parameters)
	if err != nil {
		return protocols.Capabilities{}
	}
	return protocol.Capabilities(protocols.Config{Self: 1, Nodes: run.Cluster.IDs(), Tick: run.Cluster.Tick, Parameters: parameters})
}

// drawTiming replaces the scenario's link delays and disk latencies with random ones in half of all
// randomized runs, because constant timing hides bugs that depend on timing.
func (s *swarm) drawTiming() {
	if s.below(2) == 0 {
		return
	}
	low := s.between(100*time.Microsecond, 10*time.Millisecond)
	delay := network.UniformDelay(low, low+s.between(0, 30*time.Millisecond))
	if s.below(2) == 0 {
		delay = network.LogNormalDelay(low, uint32(200+s.below(800)))
	}
	s.run.Links.Default.Delay = delay
	if s.run.Links.Kind == protocols.Datagram && !s.can.NeedsSingleDelivery && s.allows(sim.FaultLinks) && s.oneIn(2) {
		s.run.Links.Default.Duplicate = 300_000
	}
	if s.below(2) == 0 && !s.can.NeedsSingleDelivery {
		s.run.Links.ClientLoss = network.Probability(s.below(30_000))
	}
	fsync := s.between(50*time.Microsecond, 5*time.Millisecond)
	s.run.Cluster.Disk.Latency = network.UniformDelay(fsync, 4*fsync)
}

// drawFastTiming makes links and disks fast in half of the runs. A new leader can then commit before the old
// one notices.
func (s *swarm) drawFastTiming() {
	if s.oneIn(2) && !s.run.Swarm.FixedTiming {
		s.run.Links.Default.Delay = network.UniformDelay(100*time.Microsecond, s.logUniform(time.Millisecond, 8*time.Millisecond))
		s.run.Cluster.Disk.Latency = network.UniformDelay(100*time.Microsecond, s.logUniform(time.Millisecond, 4*time.Millisecond))
	}
}

// progressesWithout reports whether the protocol guarantees progress while the given node is down.
func (s *swarm) progressesWithout(node protocols.NodeID) bool {
	return s.othersGuarantee(node, protocols.Protocol.GuaranteesProgress)
}

// othersCanRepair reports whether the protocol guarantees that, if the given node loses data from
// its disk, the node recovers that data from the others.
func (s *swarm) othersCanRepair(node protocols.NodeID) bool {
	return s.othersGuarantee(node, func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool {
		return p.GuaranteesRepair(parameters, members, append(slices.Clone(others), node), others)
	})
}

// othersGuarantee reports whether the cluster keeps one of the protocol's guarantees, such as
// making progress, without the given node. The callback `guarantee` gives the answer. It is passed
// the protocol, the protocol's parameters, the voters (members) and all nodes but the given one
// (others).
func (s *swarm) othersGuarantee(node protocols.NodeID, guarantee func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool) bool {
	others := slices.DeleteFunc(s.run.Cluster.IDs(), func(id protocols.NodeID) bool { return id == node })
	parameters, err := protocols.ParameterValues(s.protocol, s.run.Parameters)
	return err == nil && guarantee(s.protocol, parameters, s.run.Cluster.Voters(), others)
}
