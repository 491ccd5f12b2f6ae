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
	scenario, err := p.lab.Parse("drawn.yaml", strings.NewReader(document), overrides...)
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

// drawDocument generates the YAML text of a random scenario for a property-based test: its
// parameters, cluster, disks, clocks, links, clients and workload. s limits what may be generated.
func (s *Space) drawDocument(t *rapid.T) (document string, nodes int) {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	number := func(what string, low, high int) int { return rapid.IntRange(low, high).Draw(t, what) }
	line("name: drawn\nprotocol: %s\nparameters: {", s.Protocol.Name)
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		line("  %s: %q,", name, rapid.SampledFrom(s.Parameters[name]).Draw(t, name))
	}
	nodes, fsync := rapid.SampledFrom(s.Nodes).Draw(t, "nodes"), number("fsync", 0, 20)
	line("  }\ncluster:\n  nodes: %d\n  disk: {latency: {uniform: [%dms, %dms]}}\n  clocks:", nodes, fsync, 2*fsync)
	for i := range nodes {
		line("    n%d: {skew: %dms, drift: %dppm}", i+1, number("skew", 0, 2000), number("drift", -1000, 1000))
	}
	line("links:\n  delay: {uniform: [%dms, %dms]}", number("delay", 1, 20), 20+number("jitter", 0, 100))
	if s.Protocol.Links == protocols.Datagram { // With more permanent loss, no liveness limit would hold.
		line("  loss: %d%%\n  duplicate: %d%%\n  reorder: %d%%", number("loss", 0, 10), number("duplicate", 0, 20), number("reorder", 0, 20))
	}
	line("clients:")
	for range number("clients", 1, 4) {
		line("  - {timeout: 500ms, retry: %s}", rapid.SampledFrom([]string{"[]", "all"}).Draw(t, "retry"))
	}
	// A node that lost its disk must be able to catch up, even one entry at a time over bad links, so the load is low.
	work, clientsEnd := "rate: 1/s, keys: 2, mix: {read: 2, write: 2, cas: 1, delete: 1}", faultsEnd+max(s.Liveness, minRecovery)
	until := clientsEnd + time.Second
	if s.Protocol.Lab.Service != nil {
		work = "rate: 1/s"
	}
	if s.Bank {
		line("initial: {k1: 20, k2: 20, k3: 20, k4: 20, k5: 20, k6: 20, k7: 20, k8: 20}")
		work, until = drawBankWorkload(t), 2*clientsEnd // This leaves time to decide every transaction.
	}
	line("workload: {random: {from: 1s, until: %v, %s}}", clientsEnd, work)
	line("until: %v\ndeadline: 500ms", until)
	line("swarm: {faults: [crash], from: %v, until: %v, last: [10ms, 2s], down: %d}", faultsStart, faultsEnd, nodes)
	if s.Liveness > 0 {
		line("liveness: {within: %v}", s.Liveness)
	}
	return b.String(), nodes
}

// drawBankWorkload generates, as YAML, a random rate, set of accounts and mix of operations for
// clients that transfer money.
func drawBankWorkload(t *rapid.T) string {
	keys, look := rapid.IntRange(2, 8).Draw(t, "keys"), 0
	if keys > 2 {
		look = 50 * rapid.IntRange(0, 2).Draw(t, "look")
	}
	mix := rapid.SampledFrom([]string{"{transfer: 2, read: 1}", "{read: 2, write: 2, cas: 1, delete: 1}", "{transfer: 1}"})
	return fmt.Sprintf("rate: %d/s, keys: %d, mix: %s, also-read: %d%%", rapid.IntRange(1, 4).Draw(t, "rate"), keys, mix.Draw(t, "mix"), look)
}
