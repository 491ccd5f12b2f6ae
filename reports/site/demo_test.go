package site

import (
	"slices"
	"testing"

	"quorumlab/scenarios/builtin"
)

// TestDemo checks that the home page's run shows what its captions say, which playDemo verifies, and that
// an entry is seen to be removed in it.
func TestDemo(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	frames, err := playDemo(lab, "")
	if err != nil {
		t.Fatal(err)
	}
	hasRemoved := func(n Node) bool { return len(n.Removed) == 1 && n.Removed[0].Text == "x=B" }
	if !slices.ContainsFunc(frames, func(f demoFrame) bool { return slices.ContainsFunc(f.Picture.Nodes, hasRemoved) }) {
		t.Error("no frame shows that the old leader's entry is removed")
	}
}
