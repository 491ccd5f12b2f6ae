package runner

import (
	"slices"
	"testing"

	"quorumlab/checker/explore"
)

// TestPowerLossDropsSentMessages checks that a leader can sync a proposal that never left its
// machine, so that it must truncate its log after the restart. Without power loss that cannot
// happen.
func TestPowerLossDropsSentMessages(t *testing.T) {
	for power, want := range map[string]bool{"on": true, "off": false} {
		model := defaultModel(t, "zab", map[string]string{"operations": "1", "breaks": "0", "power": power})
		r := searchModel(t, model, explore.Options{Workers: 2})
		for _, f := range r.Findings {
			if !isClean(f) {
				t.Errorf("power=%s: %s %s", power, f.Property.Name, f.Verdict)
			}
		}
		truncated := slices.ContainsFunc(model.Coverage(), func(b explore.Branch) bool {
			return b.Category == "milestone" && b.Name == "synchronized TRUNC" && b.Taken > 0
		})
		if truncated != want {
			t.Errorf("power=%s: a log is truncated: %t", power, truncated)
		}
	}
}
