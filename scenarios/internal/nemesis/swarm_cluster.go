package nemesis

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/spec"
)

// This file holds what a swarm draws before any fault: the number of nodes, the protocol's
// settings, and how links and disks behave.

// workload draws client requests in addition to the script. Purely scripted clients ask only now
// and then, and a fault with nothing in flight shows nothing, so each keeps issuing operations like
// its own until the faults are over. For half of the seeds, writers also delete.
func (s *swarm) workload() {
	run := s.run
	if run.Program != nil {
		return // its workload is Maelstrom's
	}
	if len(run.Random) == 0 && run.HasSwarm() {
		run.Random = alike(run)
	}
	if s.below(2) == 0 {
		return
	}
	run.Random = slices.Clone(run.Random)
	for i := range run.Random {
		mix := run.Random[i].Mix
		at := slices.IndexFunc(mix, func(w spec.Weight) bool { return w.Kind == spec.Write })
		if at >= 0 && !slices.ContainsFunc(mix, func(w spec.Weight) bool { return w.Kind == spec.Delete }) {
			run.Random[i].Mix = append(slices.Clone(mix), spec.Weight{Kind: spec.Delete, Weight: max(1, mix[at].Weight/4)})
		}
	}
}

// alikeMost is roughly how many operations of a kind each client starts in the fault phase.
const alikeMost = 16

// alike returns generators of operations like the scripted ones: one per client and kind,
// with the same keys.
func alike(run *spec.Run) []spec.Generator {
	var generators []spec.Generator
	w := &run.Swarm
	for i := range run.Script {
		o := &run.Script[i]
		at := slices.IndexFunc(generators, func(g spec.Generator) bool { return g.Clients[0] == o.Client && g.Mix[0].Kind == o.Kind })
		if at < 0 {
			at = len(generators)
			generators = append(generators, spec.Generator{
				From: w.From, Until: w.Until, Interval: (w.Until - w.From) / alikeMost,
				Mix: []spec.Weight{{Kind: o.Kind, Weight: 1}}, Clients: []protocols.ClientID{o.Client},
			})
		}
		g := &generators[at]
		for _, key := range touched(o) {
			if !slices.Contains(g.Keys, key) {
				g.Keys = append(g.Keys, key)
			}
		}
	}
	return generators
}

// touched returns the keys that an operation is about.
func touched(o *spec.Operation) []string {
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

// size draws the number of nodes, if the scenario leaves it open. New nodes are like the
// others; they start as non-members unless all nodes vote, and also for half of the seeds
// if the protocol has learners.
func (s *swarm) size() {
	cluster, few := &s.run.Cluster, s.nodes
	if s.run.Swarm.MaxNodes <= few || len(s.run.Applications) > 0 {
		return
	}
	if s.protocol.SupportsLearners && cluster.Members == nil && s.below(2) == 0 {
		cluster.Members = s.shuffled()
		slices.Sort(cluster.Members)
	}
	s.nodes += s.below(s.run.Swarm.MaxNodes - few + 1)
	cluster.Nodes = slices.Clone(cluster.Nodes)
	for id := few + 1; id <= s.nodes; id++ {
		name := fmt.Sprintf("n%d", id)
		for slices.ContainsFunc(cluster.Nodes, func(n spec.Node) bool { return n.Name == name }) {
			name += "x"
		}
		cluster.Nodes = append(cluster.Nodes, spec.Node{ID: protocols.NodeID(id), Name: name})
	}
	if s.run.Swarm.MaxDown == (few-1)/2 && cluster.Members == nil {
		s.run.Swarm.MaxDown = (s.nodes - 1) / 2 // a minority still
	}
}

// server maps any node to one of the servers: the disks and clocks of nodes that use the
// servers do not matter.
func (s *swarm) server(id protocols.NodeID) protocols.NodeID {
	return (id-1)%protocols.NodeID(s.nodes-s.protocol.Lab.Applications) + 1
}

// parameters draws the protocol parameters that the scenario leaves open and that do not
// affect the guarantees.
func (s *swarm) parameters() {
	drawn := map[string]string{}
	for _, p := range s.protocol.Parameters {
		if len(p.SwarmValues) > 0 && s.below(2) == 0 {
			drawn[p.Name] = p.SwarmValues[s.below(len(p.SwarmValues))]
		}
	}
	maps.Copy(drawn, s.run.Parameters)
	s.run.Parameters = drawn
}

// surroundings draws, for half of the seeds, links and disks that differ from the
// scenario's: constant timing hides timing-dependent behavior.
func (s *swarm) surroundings() {
	if s.below(2) == 0 {
		return
	}
	least := s.between(100*time.Microsecond, 10*time.Millisecond)
	delay := network.UniformDelay(least, least+s.between(0, 30*time.Millisecond))
	if s.below(2) == 0 {
		delay = network.LogNormalDelay(least, uint32(200+s.below(800)))
	}
	s.run.Links.Default.Delay = delay
	if s.run.Links.Kind == protocols.Datagram && s.run.Program == nil && s.allows(spec.FaultLinks) && s.sometimes(2) {
		s.run.Links.Default.Duplicate = 300_000
	}
	if s.below(2) == 0 && s.run.Program == nil { // its clients make their final requests only once
		s.run.Links.ClientLoss = network.Probability(s.below(30_000))
	}
	force := s.between(50*time.Microsecond, 5*time.Millisecond)
	s.run.Cluster.Disk.Latency = network.UniformDelay(force, 4*force)
}

// spares reports whether the protocol makes progress without a node.
func (s *swarm) spares(node protocols.NodeID) bool {
	return s.asks(node, protocols.Protocol.GuaranteesProgress)
}

// repairs reports whether the other nodes restore what a node's disk loses.
func (s *swarm) repairs(node protocols.NodeID) bool {
	return s.asks(node, func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool {
		return p.GuaranteesRepair(parameters, members, append(slices.Clone(others), node), others)
	})
}

// asks asks the protocol about all nodes but one.
func (s *swarm) asks(node protocols.NodeID, promises func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool) bool {
	others := slices.DeleteFunc(s.run.Cluster.IDs(), func(id protocols.NodeID) bool { return id == node })
	parameters, err := catalog.Parameters(s.protocol, s.run.Parameters)
	return err == nil && promises(s.protocol, parameters, s.run.Cluster.Voters(), others)
}
