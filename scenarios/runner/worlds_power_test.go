package runner

import (
	"context"
	"slices"
	"testing"

	"quorumlab/checker/explore"
)

// TestPowerTakesWhatIsUnderWay: a leader that forces a proposal which never left it has
// what no other node has, and is told to truncate its log when it is back. Without a loss
// of power its crash leaves the streams whole, and no follower of the next leader has such
// a log.
func TestPowerTakesWhatIsUnderWay(t *testing.T) {
	for power, want := range map[string]bool{"on": true, "off": false} {
		model := limitedWorld(t, "zab", map[string]string{"operations": "1", "breaks": "0", "power": power})
		r, err := explore.Run(context.Background(), model, explore.Options{Workers: 2})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range r.Findings {
			if !sound(f) {
				t.Errorf("power=%s: %s %s", power, f.Property.Name, f.Verdict)
			}
		}
		truncated := slices.ContainsFunc(model.Coverage(), func(b explore.Branch) bool {
			return b.Of == "milestone" && b.Name == "synchronized TRUNC" && b.Taken > 0
		})
		if truncated != want {
			t.Errorf("power=%s: a log is truncated: %t", power, truncated)
		}
	}
}
