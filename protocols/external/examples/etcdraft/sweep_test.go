package main

import (
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/labtest"
	"testing"
	"time"
)

// The known violations of safety in version 3.7 need leases, a single voter, a membership change or a
// stalled disk.
func TestSweepWithoutMembershipChanges(t *testing.T) {
	overrides := []string{"cluster.nodes=4", "cluster.members=3", "swarm.faults=[partition, hold, crash, pause, links, handover]"}
	labtest.Sweep(t, protocol, labtest.SweepOptions{Budget: time.Minute, Seeds: 100, Overrides: overrides})
}

// BenchmarkSweep compares the library with the lab's own Raft, in generated runs with all checks.
func BenchmarkSweep(b *testing.B) {
	lab := must(builtin.NewLab(protocol))
	for _, name := range []string{"etcdraft", "raft"} {
		b.Run(name, func(b *testing.B) {
			steps := uint64(0)
			for b.Loop() {
				steps += must(lab.Sweep(b.Context(), scenarios.SweepOptions{Protocols: []string{name}, From: 1, To: 300, Jobs: 1})).Steps
			}
			b.ReportMetric(float64(steps)/b.Elapsed().Seconds(), "steps/s")
		})
	}
}
