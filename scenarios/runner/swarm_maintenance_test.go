package runner

import (
	"context"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// TestLongSwarmsIncludeMaintenance checks that a ten-minute swarm has each maintenance job at least
// ten times, and never loses two disks at once.
func TestLongSwarmsIncludeMaintenance(t *testing.T) {
	lab, torture := newTestLab(t), loadBuiltin(t, "torture")
	for seed := range uint64(effort.Of(1, 2, 40)) {
		run := lab.Swarm(WithDuration(torture.Runs[0], 10*time.Minute), seed)
		jobs := map[string]int{}
		var restarted, order []protocols.NodeID
		lost, lostAt := protocols.NodeID(0), time.Duration(0)
		for _, entry := range run.Timeline {
			switch a := entry.Action.(type) {
			case spec.DiskFault:
				if a.Exchanged.Node != 0 {
					jobs["exchanged disks"]++
				}
				if !a.ReplacesDisk() {
					break
				}
				jobs[map[bool]string{true: "older disk", false: "empty disk"}[a.Older > 0]]++
				if a.IfRecoverable {
					break // The nemesis injects this fault only if the data is recoverable.
				}
				if a.Node.Node != lost && lost != 0 && entry.At-lostAt < 5*time.Second {
					t.Errorf("seed %d: at %v the disk of n%d is lost, and that of n%d was %v before", seed, entry.At, a.Node.Node, lost, entry.At-lostAt)
				}
				lost, lostAt = a.Node.Node, entry.At
			case spec.Reconfigure:
				jobs["other members"]++
			case spec.Crash:
				restarted = append(restarted, a.Node.Node)
			case spec.Restart:
				if len(restarted) > 0 && restarted[len(restarted)-1] == a.Node.Node {
					order = append(order, a.Node.Node)
				} else {
					order = nil
				}
				if restarted = nil; len(order) == len(run.Cluster.Nodes) {
					jobs["rolling restart"]++
					order = nil
				}
			}
		}
		for _, job := range []string{"older disk", "empty disk", "exchanged disks", "other members", "rolling restart"} {
			if jobs[job] < 10 {
				t.Errorf("seed %d: in ten minutes %s: %d times", seed, job, jobs[job])
			}
		}
		t.Log(seed, len(run.Timeline), jobs)
	}
}

// TestLongSwarmsServeClients checks that the faults of one phase do not keep clients from being
// served in the later phases.
func TestLongSwarmsServeClients(t *testing.T) {
	lab, torture := newTestLab(t), loadBuiltin(t, "torture")
	for seed := range uint64(effort.Of(1, 1, 10)) {
		run := lab.Swarm(WithDuration(torture.Runs[0], 2*time.Minute), seed)
		result, err := lab.Execute(context.Background(), torture, &run, Options{Seed: seed, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		served := make([]int, run.Until/phaseLength+1)
		for _, op := range result.History {
			if op.Outcome == history.OK {
				served[op.Return/int64(phaseLength)]++
			}
		}
		for part, count := range served[:run.Until/phaseLength] {
			if count == 0 {
				t.Errorf("seed %d: from %v to %v nothing was answered", seed, time.Duration(part)*phaseLength, time.Duration(part+1)*phaseLength)
			}
		}
	}
}

// phaseLength is the length of the phases into which a long swarm is divided.
const phaseLength = 30 * time.Second
