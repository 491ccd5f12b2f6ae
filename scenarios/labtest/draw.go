package labtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// A run has three parts: the cluster comes up, faults strike, and then everything is
// repaired while the clients go on asking.
const (
	calm    = 3 * time.Second  // when the faults begin
	settled = 12 * time.Second // when they are over
	after   = 4 * time.Second  // how long clients go on at least
)

// draw draws a run and returns it as a scenario, as if read from a file. Its faults and
// operations are those that a sweep would draw with the seed.
func (c *checks) draw(t *rapid.T, seed uint64) (*spec.Scenario, error) {
	scenario, err := c.lab.Parse("drawn.yaml", strings.NewReader(c.space.document(t)))
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	run.Expect.Properties = maps.Clone(c.space.Expect)
	// The limit on progress depends on the tick, which only a swarm that asks for edits changes.
	run.Swarm.Faults = slices.DeleteFunc(slices.Clone(c.space.Faults), func(kind spec.FaultKind) bool {
		return kind == spec.FaultEdit || (kind == spec.FaultMembership || kind == spec.FaultHandover) && !c.space.Protocol.SupportsReconfigure
	})
	if c.space.Protocol.SupportsLearners && slices.Contains(run.Swarm.Faults, spec.FaultMembership) {
		node := rapid.Map(rapid.SampledFrom(run.Cluster.Nodes), func(n spec.Node) protocols.NodeID { return n.ID })
		run.Cluster.Members = rapid.SliceOfNDistinct(node, 1, len(run.Cluster.Nodes), rapid.ID).Draw(t, "members")
	}
	if c.space.Shape != nil {
		c.space.Shape(t, run)
	}
	shaped := run.Timeline
	*run = c.lab.Swarm(*run, seed)
	run.Timeline = append(slices.DeleteFunc(run.Timeline, func(e spec.Entry) bool {
		_, lasts := e.Action.(spec.Core) // it would leave nodes down or cut off
		return lasts
	}), shaped...)
	return c.lab.Parse("drawn.yaml", strings.NewReader(spec.Render(scenario)))
}

// document draws the parameters, the cluster with its disks and clocks, the links and the clients.
func (s *Space) document(t *rapid.T) string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	number := func(what string, least, most int) int { return rapid.IntRange(least, most).Draw(t, what) }
	line("name: drawn\nprotocol: %s\nparameters: {", s.Protocol.Name)
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		line("  %s: %q,", name, rapid.SampledFrom(s.Parameters[name]).Draw(t, name))
	}
	nodes, force := rapid.SampledFrom(s.Nodes).Draw(t, "nodes"), number("fsync", 0, 20)
	line("  }\ncluster:\n  nodes: %d\n  disk: {latency: {uniform: [%dms, %dms]}}\n  clocks:", nodes, force, 2*force)
	for i := range nodes {
		line("    n%d: {skew: %dms, drift: %dppm}", i+1, number("skew", 0, 2000), number("drift", -1000, 1000))
	}
	line("links:\n  delay: {uniform: [%dms, %dms]}", number("delay", 1, 20), 20+number("jitter", 0, 100))
	if s.Protocol.Links == protocols.Datagram { // no limit on progress holds if more is lost for ever; faults lose more
		line("  loss: %d%%\n  duplicate: %d%%\n  reorder: %d%%", number("loss", 0, 10), number("duplicate", 0, 20), number("reorder", 0, 20))
	}
	line("clients:")
	for range number("clients", 1, 4) {
		line("  - {timeout: 500ms, retry: %s}", rapid.SampledFrom([]string{"[]", "all"}).Draw(t, "retry"))
	}
	// A node that lost its disk must be able to catch up, also one entry at a time over bad links.
	work, asking := "rate: 1/s, keys: 2, mix: {read: 2, write: 2, cas: 1, delete: 1}", settled+max(s.Liveness, after)
	until := asking + time.Second
	if s.Bank {
		line("initial: {k1: 20, k2: 20, k3: 20, k4: 20, k5: 20, k6: 20, k7: 20, k8: 20}")
		work, until = bank(t), 2*asking // by when everything must be decided
	}
	line("workload: {random: {from: 1s, until: %v, %s}}", asking, work)
	line("until: %v\ndeadline: 500ms", until)
	line("swarm: {faults: [crash], from: %v, until: %v, last: [10ms, 2s], down: %d}", calm, settled, nodes)
	line("timeline: [{at: %v, restart: all}]", settled)
	if s.Liveness > 0 {
		line("liveness: {within: %v}", s.Liveness)
	}
	return b.String()
}

// bank draws what the clients of a bank do.
func bank(t *rapid.T) string {
	keys, look := rapid.IntRange(2, 8).Draw(t, "keys"), 0
	if keys > 2 {
		look = 50 * rapid.IntRange(0, 2).Draw(t, "look")
	}
	mix := rapid.SampledFrom([]string{"{transfer: 2, read: 1}", "{read: 2, write: 2, cas: 1, delete: 1}", "{transfer: 1}"})
	return fmt.Sprintf("rate: %d/s, keys: %d, mix: %s, also-read: %d%%", rapid.IntRange(1, 4).Draw(t, "rate"), keys, mix.Draw(t, "mix"), look)
}
