package sweep

import "testing"

// In floating point, 0.1 + 0.2 + 0.3 differs from 0.3 + 0.2 + 0.1.
func TestSimulatedTimeDoesNotDependOnTheOrderOfRuns(t *testing.T) {
	for _, order := range [][]float64{{0.1, 0.2, 0.3}, {0.3, 0.2, 0.1}} {
		var total Report
		for _, seconds := range order {
			total.merge(&Report{VirtualSeconds: seconds})
		}
		if total.VirtualSeconds != 0.6 {
			t.Errorf("runs of %v s add up to %v s, want 0.6 s", order, total.VirtualSeconds)
		}
	}
}
