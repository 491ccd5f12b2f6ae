package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/language"
)

// This file has what a swarm draws before any fault: how many nodes there are, how the
// protocol is set, and what its links and disks are like.

// workload draws what clients ask beside the script. Those of a script alone ask now and then,
// and a fault that meets nothing under way shows nothing: so each goes on with operations like
// its own until the faults are over. For half of the seeds who writes deletes, too.
func (s *swarm) workload() {
	run := s.run
	if run.Program != nil {
		return // its workload is Maelstrom's
	}
	if len(run.Random) == 0 && run.Swarms() {
		run.Random = alike(run)
	}
	if s.below(2) == 0 {
		return
	}
	run.Random = slices.Clone(run.Random)
	for i := range run.Random {
		mix := run.Random[i].Mix
		at := slices.IndexFunc(mix, func(w language.Weight) bool { return w.Kind == language.Write })
		if at >= 0 && !slices.ContainsFunc(mix, func(w language.Weight) bool { return w.Kind == language.Delete }) {
			run.Random[i].Mix = append(slices.Clone(mix), language.Weight{Kind: language.Delete, Weight: max(1, mix[at].Weight/4)})
		}
	}
}

// alikeMost is how many operations of a kind each client begins, about, in the phase of faults.
const alikeMost = 16

// alike returns generators of operations like those that are scripted: of each client and kind
// one, with the same keys.
func alike(run *language.Run) []language.Generator {
	var generators []language.Generator
	w := &run.Swarm
	for i := range run.Script {
		o := &run.Script[i]
		at := slices.IndexFunc(generators, func(g language.Generator) bool { return g.Clients[0] == o.Client && g.Mix[0].Kind == o.Kind })
		if at < 0 {
			at = len(generators)
			generators = append(generators, language.Generator{
				From: w.From, Until: w.Until, Gap: (w.Until - w.From) / alikeMost,
				Mix: []language.Weight{{Kind: o.Kind, Weight: 1}}, Clients: []protocols.ClientID{o.Client},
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
func touched(o *language.Operation) []string {
	switch o.Kind {
	case language.Transfer:
		return []string{o.Key, o.To}
	case language.Transaction:
		var keys []string
		for _, step := range o.Lists {
			keys = append(keys, step.Key)
		}
		return keys
	}
	return []string{o.Key}
}

// size draws how many nodes there are, where the scenario leaves that open. The
// new ones are like the others; unless all vote they are no members at first, nor for
// half of the seeds if the protocol has learners.
func (s *swarm) size() {
	cluster, few := &s.run.Cluster, s.nodes
	if s.run.Swarm.Nodes <= few || len(s.run.Applications) > 0 {
		return
	}
	if s.known && s.protocol.Learners && cluster.Members == nil && s.below(2) == 0 {
		cluster.Members = s.shuffled()
		slices.Sort(cluster.Members)
	}
	s.nodes += s.below(s.run.Swarm.Nodes - few + 1)
	cluster.Nodes = slices.Clone(cluster.Nodes)
	for id := few + 1; id <= s.nodes; id++ {
		name := fmt.Sprintf("n%d", id)
		for slices.ContainsFunc(cluster.Nodes, func(n language.Node) bool { return n.Name == name }) {
			name += "x"
		}
		cluster.Nodes = append(cluster.Nodes, language.Node{ID: protocols.NodeID(id), Name: name})
	}
	if s.run.Swarm.Down == (few-1)/2 && cluster.Members == nil {
		s.run.Swarm.Down = (s.nodes - 1) / 2 // a minority still
	}
}

// server returns one of the servers for any node: those who use them have no disk, and no clock, that
// counts.
func (s *swarm) server(id protocols.NodeID) protocols.NodeID {
	if s.known {
		return (id-1)%protocols.NodeID(s.nodes-s.protocol.Users) + 1
	}
	return id // a protocol of a test
}

// parameters draws those of the protocol that the scenario leaves open, and that change
// nothing of what is promised.
func (s *swarm) parameters() {
	if !s.known {
		return // a protocol of a test
	}
	drawn := map[string]string{}
	for _, p := range s.protocol.Parameters {
		if len(p.Varied) > 0 && s.below(2) == 0 {
			drawn[p.Name] = p.Varied[s.below(len(p.Varied))]
		}
	}
	maps.Copy(drawn, s.run.Parameters)
	s.run.Parameters = drawn
}

// surroundings draws, for half of the seeds, other links and disks than the
// scenario's: what always takes the same time hides what depends on it.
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
	if s.below(2) == 0 && s.run.Program == nil { // its clients make their final requests only once
		s.run.Links.ClientLoss = network.Probability(s.below(30_000))
	}
	force := s.between(50*time.Microsecond, 5*time.Millisecond)
	s.run.Cluster.Disk.Latency = network.UniformDelay(force, 4*force)
}

// spares tells whether the protocol makes progress without a node.
func (s *swarm) spares(node protocols.NodeID) bool {
	return s.asks(node, protocols.Protocol.Progresses)
}

// repairs tells whether the others give a node back what its disk loses.
func (s *swarm) repairs(node protocols.NodeID) bool {
	return s.asks(node, func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool {
		return p.Repairs(parameters, members, append(slices.Clone(others), node), others)
	})
}

// asks asks the protocol about all nodes but one.
func (s *swarm) asks(node protocols.NodeID, promises func(p protocols.Protocol, parameters map[string]string, members, others []protocols.NodeID) bool) bool {
	if !s.known {
		return true // a protocol of a test
	}
	var all []protocols.NodeID
	for i := range s.run.Cluster.Nodes {
		all = append(all, protocols.NodeID(i+1))
	}
	members := s.run.Cluster.Members
	if members == nil {
		members = all
	}
	others := slices.DeleteFunc(slices.Clone(all), func(id protocols.NodeID) bool { return id == node })
	parameters, err := catalog.Parameters(s.protocol, s.run.Parameters)
	return err == nil && promises(s.protocol, parameters, members, others)
}
