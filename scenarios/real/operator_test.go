package real

import (
	"errors"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/tcp/door"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func TestEqualCopies(t *testing.T) {
	names, errs := []string{"n1", "n2", "n3"}, []error{errors.New("no answer"), nil, nil}
	for last, want := range map[string]verdict.Judgement{"a": verdict.Holds, "b": verdict.Violated} {
		if got := equalCopies(names, []door.Digest{{}, {SHA256: "a"}, {SHA256: last}}, errs); got.Verdict != want || got.Checked != 1 {
			t.Errorf("digests a and %s: %+v", last, got)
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
	var j jobs
	for i, step := range []struct {
		restarted, down protocols.NodeID
		rolling         int
	}{{1, 0, 0}, {2, 0, 0}, {1, 0, 0}, {3, 0, 1}, {1, 0, 1}, {2, 3, 1}, {3, 0, 1}} {
		for k := range w.Nodes {
			w.Nodes[k].Up = w.Nodes[k].ID != step.down
		}
		if j.count(sim.Fault{Kind: sim.RestartNode, Node: step.restarted}, w, true); j.rolling != step.rolling {
			t.Fatalf("after restart %d: %d rolling restarts, want %d", i+1, j.rolling, step.rolling)
		}
	}
}
