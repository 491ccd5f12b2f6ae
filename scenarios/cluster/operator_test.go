package cluster

import (
	"errors"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// TestEqualCopies: nodes 1 to 3 are members, node 4 is not. Each letter is a node's digest; - is silence.
func TestEqualCopies(t *testing.T) {
	for digests, want := range map[string]verdict.Status{
		"aaaa": verdict.Holds, "aaa-": verdict.Holds, "-aaa": verdict.Unknown, "----": verdict.Unknown,
		"aaab": verdict.Violated, "-ab-": verdict.Violated, "ab-a": verdict.Violated, "a": verdict.Vacuous,
	} {
		copies := make([]replicaDigest, len(digests))
		for i, digest := range digests {
			if copies[i] = (replicaDigest{id: protocols.NodeID(i + 1), digest: adminapi.Digest{SHA256: string(digest)}}); digest == '-' {
				copies[i].err = errors.New("no answer")
			}
		}
		if got := compareDigests(copies, []protocols.NodeID{1, 2, 3}); got.Status != want || want == verdict.Holds && got.IsVacuous() {
			t.Errorf("digests %s: %+v, want %s", digests, got, want)
		}
	}
}

// TestRollingRestarts: restarts are rolling only if each node has its turn while the others are up.
func TestRollingRestarts(t *testing.T) {
	idle := protocols.Protocol{Links: protocols.Stream}
	idle.New = func(protocols.Config) (protocols.Node, error) { return nil, nil }
	w, err := sim.NewWorld(&sim.Setup{Protocol: idle, Names: []string{"n1", "n2", "n3"}})
	if err != nil {
		t.Fatal(err)
	}
	w.Now = time.Second
	var j maintenanceCounts
	for i, step := range []struct {
		restarted, down protocols.NodeID
		rolling         int
	}{{1, 0, 0}, {2, 0, 0}, {1, 0, 0}, {3, 0, 1}, {1, 0, 1}, {2, 3, 1}, {3, 0, 1}} {
		for k := range w.Nodes {
			w.Nodes[k].Up = w.Nodes[k].ID != step.down
		}
		if j.countFault(sim.Fault{Kind: sim.RestartNode, Node: step.restarted}, w, true); j.rollingRestarts != step.rolling {
			t.Fatalf("after restart %d: %d rolling restarts, want %d", i+1, j.rollingRestarts, step.rolling)
		}
	}
}

// A deposed leader may still claim to lead, and a slow command may answer for a node that has since been killed.
func TestFaultsAimAtTheLatestClaimOfARunningNode(t *testing.T) {
	f := &foreignCluster{claims: map[protocols.NodeID]time.Time{1: time.Unix(2, 0), 2: time.Unix(1, 0), 3: time.Unix(3, 0)}}
	nodes := []sim.Machine{{Up: true}, {Up: true}, {Up: true}, {Up: true}}
	for _, want := range []protocols.NodeID{3, 1, 2, 0} {
		if got := f.latestLeader(nodes); got != want {
			t.Fatalf("the leader is %d, want %d", got, want)
		} else if got != 0 {
			nodes[got-1].Up = false
		}
	}
}
