package runner

import (
	"maps"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
)

// TestSettingsEnableSteps checks that certain kinds of step occur only when the matching setting
// allows them.
func TestSettingsEnableSteps(t *testing.T) {
	type set = map[string]string
	small := map[string]set{
		"quorumstore": {"nodes": "2", "n": "2", "idle": "1"}, "twopc": {"nodes": "2", "idle": "1", "crashes": "1"},
	}
	for _, test := range []struct {
		protocol, kind string
		closed         set
		open           set // the settings that are added to enable the step
	}{
		{"quorumstore", "invoke", set{"clients": "0"}, set{"clients": "1"}},
		{"quorumstore", "disconnect", set{"crashes": "1"}, set{"links": "stream"}},
		{"quorumstore", "break", set{}, set{"links": "stream", "breaks": "1"}},
		{"quorumstore", "drop", set{"links": "stream"}, set{"links": "datagram", "drops": "1"}},
		{"quorumstore", "drop", set{}, set{"drops": "1"}},
		{"quorumstore", "drop", set{"drops": "1", "idle": "0"}, set{"effectless": "delivered"}},
		{"quorumstore", "duplicate", set{}, set{"duplicates": "1"}},
		{"quorumstore", "fire", set{"idle": "0"}, set{"timers": "1"}},
		{"quorumstore", "fire", set{"idle": "0"}, set{"idle": "1"}},
		{"quorumstore", "crash", set{}, set{"crashes": "1"}},
		{"quorumstore", "restart", set{}, set{"crashes": "1"}},
		{"quorumstore", "restart", set{"crashes": "1", "restarts": "never"}, set{"restarts": "any"}},
		{"quorumstore", "sync", set{}, set{"disks": "any"}},
		{"quorumstore", "sync", set{}, set{"crashes": "1"}},
		{"quorumstore", "answer", set{}, set{"calls": "any"}},
		{"quorumstore", "request", set{}, set{"calls": "any"}},
		{"quorumstore", "expire", set{}, set{"expirations": "1"}},
		{"quorumstore", "late request", set{}, set{"expirations": "1"}},
		{"quorumstore", "cut", set{}, set{"cuts": "1"}},
		{"quorumstore", "lose to a cut", set{"cuts": "1"}, set{"effectless": "delivered"}},
		{"quorumstore", "time passes", set{}, set{"ticks": "1"}},
		{"twopc", "lose to a crash", set{}, set{"eventually": "on"}},
		{"twopc", "tick", set{}, set{"eventually": "turns"}},
		{"twopc", "tick", set{"eventually": "on"}, set{"eventually": "turns"}},
		{"twopc", "fire", set{"eventually": "turns", "idle": "0"}, set{"eventually": "on"}},
	} {
		closed := maps.Clone(small[test.protocol])
		maps.Copy(closed, test.closed)
		if steps := countSteps(t, test.protocol, test.kind, closed); steps > 0 {
			t.Errorf("%s %v: %d times %s, want none", test.protocol, closed, steps, test.kind)
		}
		maps.Copy(closed, test.open)
		if countSteps(t, test.protocol, test.kind, closed) == 0 {
			t.Errorf("%s %v: never %s", test.protocol, closed, test.kind)
		}
	}
}

// countSteps searches a model and returns how many steps of the named kind it took.
func countSteps(t *testing.T, protocol, kind string, set map[string]string) uint64 {
	t.Helper()
	model := defaultModel(t, protocol, set)
	r := searchModel(t, model, explore.Options{Workers: 1, MaxStates: 100_000})
	return r.StepsByKind[slices.Index(model.Kinds(), kind)]
}

// TestCoverageOfWorkers checks that a node step counts once even if two workers compute it at the
// same time.
func TestCoverageOfWorkers(t *testing.T) {
	states := uint64(effort.Of(10_000, 30_000, 100_000))
	covered := func(workers int) []explore.Branch {
		model := defaultModel(t, "zab", nil)
		searchModel(t, model, explore.Options{Workers: workers, MaxStates: states})
		return model.Coverage()
	}
	want := covered(1)
	for range 5 {
		if got := covered(2); !slices.Equal(got, want) {
			t.Errorf("two workers:\n%v\none:\n%v", got, want)
		}
	}
}
