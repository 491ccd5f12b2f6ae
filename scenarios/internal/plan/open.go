package plan

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Before any fault, the planner draws what an outline leaves open of the workload, the number of nodes, the protocol's
// parameters, and the speed of links and disks.

// hasFaults reports whether any are to be drawn. Preemption does not count, so that allowing it changes no other draw.
func hasFaults(run *spec.Run) bool {
	return slices.ContainsFunc(run.Swarm.Faults, func(kind sim.FaultClass) bool { return kind != sim.FaultPreempt })
}

// withWorkload adds random client operations to a run that lists only fixed ones,
// because faults rarely expose a bug while no request is in flight. Each client keeps issuing
// operations similar to its listed ones until the faults end. For half of the seeds, clients that
// write during the faults also delete keys.
func (s *stages) withWorkload(run spec.Run) spec.Run {
	if s.can.HasOwnWorkload {
		return run
	}
	if len(run.Random) == 0 && hasFaults(&run) {
		run.Random = imitateScript(&run)
	}
	if s.OneIn(2) || s.can.IsRemote { // Its clients cannot delete.
		return run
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
	return run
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

// withSize adds a random number of nodes to the run's cluster, up to the maximum that it
// allows. If it names its voters, the new nodes do not vote. Otherwise they
// vote, except that half of the seeds add them as learners if the protocol has learners.
func (s *stages) withSize(run spec.Run) spec.Run {
	cluster, given := &run.Cluster, len(run.Cluster.Nodes)
	if run.Swarm.MaxNodes <= given || len(run.Applications) > 0 {
		return run
	}
	if s.protocol.SupportsLearners && cluster.Members == nil && s.OneIn(2) {
		cluster.Members = cluster.IDs()
	}
	nodes := given + s.Below(run.Swarm.MaxNodes-given+1)
	cluster.Nodes = slices.Clone(cluster.Nodes)
	for id := given + 1; id <= nodes; id++ {
		name := fmt.Sprintf("n%d", id)
		for slices.ContainsFunc(cluster.Nodes, func(n spec.Node) bool { return n.Name == name }) {
			name += "x"
		}
		cluster.Nodes = append(cluster.Nodes, spec.Node{ID: protocols.NodeID(id), Name: name})
	}
	if run.Swarm.MaxDown == (given-1)/2 && cluster.Members == nil {
		run.Swarm.MaxDown = (nodes - 1) / 2 // At most a minority is down, as in the scenario.
	}
	return run
}

// drawParameters returns the given parameters. In a run that explores extremes, it adds some others, with values that the protocol
// suggests for random testing.
func (s *stages) drawParameters(given map[string]string) map[string]string {
	if !s.style.ExploresExtremes || s.can.IsRemote || s.KeepsParameters {
		return given
	}
	drawn := map[string]string{}
	for _, p := range s.protocol.Parameters {
		if len(p.SwarmValues) > 0 && s.OneIn(2) {
			drawn[p.Name] = s.Pick(p.SwarmValues...)
		}
	}
	return spec.Overlay(drawn, given)
}

// withTiming gives half of the runs random delays of links and disks, because constant timing hides bugs.
func (s *stages) withTiming(run spec.Run) spec.Run {
	links, disk, settings := &run.Links, &run.Cluster.Disk, &run.Swarm
	if hasFaults(&run) && !settings.FixedTiming && !s.OneIn(2) {
		low := s.Between(100*time.Microsecond, 10*time.Millisecond)
		links.Default.Delay = network.UniformDelay(low, low+s.Between(0, 30*time.Millisecond))
		if s.OneIn(2) {
			links.Default.Delay = network.LogNormalDelay(low, uint32(200+s.Below(800)))
		}
		if links.Kind == protocols.Datagram && !s.can.NeedsSingleDelivery && slices.Contains(settings.Faults, sim.FaultLinks) && s.OneIn(2) {
			links.Default.Duplicate = 300_000
		}
		if s.OneIn(2) && !s.can.NeedsSingleDelivery {
			links.ClientLoss = network.Probability(s.Below(30_000))
		}
		fsync := s.Between(50*time.Microsecond, 5*time.Millisecond)
		disk.Latency = network.UniformDelay(fsync, 4*fsync)
	}
	return run
}

// withPatterns gives most runs of a slow subject patterns, because it has too few seeds for independent faults. Half of those
// get fast links and disks, with which a new leader can commit before the old one notices.
func (s *stages) withPatterns(run spec.Run) spec.Run {
	links, disk, settings := &run.Links, &run.Cluster.Disk, &run.Swarm
	isOpen := settings.Interval == 0 && len(settings.Patterns) == 0
	if isOpen && s.can.IsSlow && guest.LeaderNote(&s.protocol) != "" && swarm.HasPatterns(&run, s.protocol) && !s.OneIn(4) {
		if s.OneIn(2) && !settings.FixedTiming {
			links.Default.Delay = network.UniformDelay(100*time.Microsecond, s.LogUniform(time.Millisecond, 8*time.Millisecond))
			disk.Latency = network.UniformDelay(100*time.Microsecond, s.LogUniform(time.Millisecond, 4*time.Millisecond))
		}
		settings.Patterns = swarm.ChoosePatterns(&run, s.protocol, s.seed)
	}
	return run
}
