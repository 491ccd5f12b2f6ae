package labtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// The schedule of a randomly generated run. The cluster starts, then faults are injected, and
// finally everything is repaired while the clients continue.
const (
	faultsStart = 3 * time.Second
	faultsEnd   = 12 * time.Second
	// minRecovery is the least time for which clients continue after faultsEnd.
	minRecovery = 4 * time.Second
)

// drawScenario generates a random scenario with one run. Its faults and client operations are the
// same that `quorumlab sweep`, the command for randomized testing, would generate for the given
// seed.
func (p *propertyTest) drawScenario(t *rapid.T, seed uint64) (*spec.Scenario, error) {
	document, nodes := p.space.drawDocument(t)
	var overrides []string
	if p.space.DrawOverrides != nil {
		overrides = p.space.DrawOverrides(t, nodes)
	}
	scenario, err := p.lab.Parse("drawn.yaml", strings.NewReader(document.YAML()), overrides...)
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	for _, node := range run.Cluster.Nodes {
		run.Timeline = append(run.Timeline, spec.Entry{At: faultsEnd, Action: spec.Restart{Node: spec.Target{Node: node.ID}}})
	}
	run.Expect.Properties = maps.Clone(p.space.Expect)
	// The limit on progress depends on the tick, so configuration edits are left out.
	run.Swarm.Faults = slices.DeleteFunc(slices.Clone(p.space.Faults), func(kind sim.FaultClass) bool {
		return kind == sim.FaultEdit || (kind == sim.FaultMembership || kind == sim.FaultHandover) && !p.space.Protocol.SupportsReconfigure
	})
	if p.space.Protocol.SupportsLearners && slices.Contains(run.Swarm.Faults, sim.FaultMembership) {
		node := rapid.Map(rapid.SampledFrom(run.Cluster.Nodes), func(n spec.Node) protocols.NodeID { return n.ID })
		run.Cluster.Members = rapid.SliceOfNDistinct(node, 1, len(run.Cluster.Nodes), rapid.ID).Draw(t, "members")
	}
	if fitting := swarm.FittingPatterns(run, p.space.Protocol); len(fitting) > 0 && len(run.Swarm.Faults) > 0 {
		// Most runs keep independent faults, and a failing one shrinks towards those.
		if rapid.IntRange(0, 3).Draw(t, "faults") == 3 {
			run.Swarm.Patterns = rapid.SliceOfNDistinct(rapid.SampledFrom(fitting), 1, 2, rapid.ID).Draw(t, "patterns")
		}
	}
	scripted := run.Timeline
	*run = p.lab.Swarm(*run, seed)
	run.Timeline = append(slices.DeleteFunc(run.Timeline, func(e spec.Entry) bool {
		_, isPermanent := e.Action.(spec.Core) // A Core entry would leave nodes down or cut off
		return isPermanent
	}), scripted...)
	if p.space.DrawRequest != nil {
		service := *run.Service
		service.Draw = func(number int, _ func(int) int) protocols.Command { return p.space.DrawRequest(t, number) }
		run.Service = &service
		*run = workload.Generate(*run, seed)
	}
	return p.lab.Parse("drawn.yaml", strings.NewReader(spec.Render(scenario)))
}

// drawDocument generates a random scenario for a property-based test: its parameters, cluster, disks, clocks, links,
// clients and workload. s limits what may be generated.
func (s *Space) drawDocument(t *rapid.T) (document spec.Mapping, nodes int) {
	parameters := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		parameters[name] = rapid.SampledFrom(s.Parameters[name]).Draw(t, name)
	}
	nodes = rapid.SampledFrom(s.Nodes).Draw(t, "nodes")
	document = spec.Mapping{
		"name", "drawn", "protocol", s.Protocol.Name, "parameters", parameters,
		"cluster", drawCluster(t, nodes), "links", s.drawLinks(t), "clients", drawClients(t),
	}
	// A node that lost its disk must be able to catch up, even one entry at a time over bad links, so the load is low.
	work := spec.Mapping{"rate", "1/s"}
	clientsEnd := faultsEnd + max(s.Liveness, minRecovery)
	until := clientsEnd + time.Second
	switch {
	case s.Bank:
		document = append(document, "initial", map[string]int{"k1": 20, "k2": 20, "k3": 20, "k4": 20, "k5": 20, "k6": 20, "k7": 20, "k8": 20})
		work = drawBankWorkload(t)
		until = 2 * clientsEnd // This leaves time to decide every transaction.
	case s.Protocol.Lab.Service == nil:
		work = append(work, "keys", 2, "mix", spec.Mapping{"read", 2, "write", 2, "cas", 1, "delete", 1})
	}
	lengths := []time.Duration{10 * time.Millisecond, 2 * time.Second}
	document = append(document,
		"workload", spec.Mapping{"random", append(work, "from", time.Second, "until", clientsEnd)},
		"until", until, "deadline", clientTimeout,
		"swarm", spec.Mapping{"faults", []string{"crash"}, "from", faultsStart, "until", faultsEnd, "last", lengths, "down", nodes})
	if s.Liveness > 0 {
		document = append(document, "liveness", spec.Mapping{"within", s.Liveness})
	}
	return document, nodes
}

// clientTimeout is how long a client waits for each answer.
const clientTimeout = 500 * time.Millisecond

// drawCluster returns the section `cluster`.
func drawCluster(t *rapid.T, nodes int) spec.Mapping {
	fsync := drawMilliseconds(t, "fsync", 0, 20)
	var clocks spec.Mapping
	for i := range nodes {
		skew := drawMilliseconds(t, "skew", 0, 2000)
		drift := fmt.Sprintf("%dppm", rapid.IntRange(-1000, 1000).Draw(t, "drift"))
		clocks = append(clocks, fmt.Sprintf("n%d", i+1), spec.Mapping{"skew", skew, "drift", drift})
	}
	latency := spec.Mapping{"uniform", []time.Duration{fsync, 2 * fsync}}
	return spec.Mapping{"nodes", nodes, "disk", spec.Mapping{"latency", latency}, "clocks", clocks}
}

// drawLinks returns the section `links`.
func (s *Space) drawLinks(t *rapid.T) spec.Mapping {
	shortest := drawMilliseconds(t, "delay", 1, 20)
	longest := 20*time.Millisecond + drawMilliseconds(t, "jitter", 0, 100)
	links := spec.Mapping{"delay", spec.Mapping{"uniform", []time.Duration{shortest, longest}}}
	if s.Protocol.Links != protocols.Datagram {
		return links
	}
	// With more permanent loss, no liveness limit would hold.
	return append(links, "loss", drawPercent(t, "loss", 10), "duplicate", drawPercent(t, "duplicate", 20), "reorder", drawPercent(t, "reorder", 20))
}

// drawClients returns the section `clients`.
func drawClients(t *rapid.T) (clients []spec.Mapping) {
	for range rapid.IntRange(1, 4).Draw(t, "clients") {
		retry := rapid.SampledFrom([][]string{{}, {"all"}}).Draw(t, "retry")
		clients = append(clients, spec.Mapping{"timeout", clientTimeout, "retry", retry})
	}
	return clients
}

// drawBankWorkload generates a random rate, set of accounts and mix of operations for clients that transfer money.
func drawBankWorkload(t *rapid.T) spec.Mapping {
	keys := rapid.IntRange(2, 8).Draw(t, "keys")
	alsoRead := 0
	if keys > 2 {
		alsoRead = 50 * rapid.IntRange(0, 2).Draw(t, "look")
	}
	rate := rapid.IntRange(1, 4).Draw(t, "rate")
	mixes := []spec.Mapping{{"transfer", 2, "read", 1}, {"read", 2, "write", 2, "cas", 1, "delete", 1}, {"transfer", 1}}
	mix := rapid.SampledFrom(mixes).Draw(t, "mix")
	return spec.Mapping{"rate", fmt.Sprintf("%d/s", rate), "keys", keys, "mix", mix, "also-read", fmt.Sprintf("%d%%", alsoRead)}
}

func drawMilliseconds(t *rapid.T, label string, low, high int) time.Duration {
	return time.Duration(rapid.IntRange(low, high).Draw(t, label)) * time.Millisecond
}

func drawPercent(t *rapid.T, label string, most int) string {
	return fmt.Sprintf("%d%%", rapid.IntRange(0, most).Draw(t, label))
}
