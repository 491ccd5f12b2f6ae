package sweep

import (
	"slices"
	"testing"

	"quorumlab/checker/verdict"
)

func TestSelectFailures(t *testing.T) {
	var failed []Failure
	for seed := range uint64(30) {
		property := "common"
		if seed == 29 {
			property = "rare"
		}
		failed = append(failed, Failure{Seed: seed, Verdict: verdict.Verdict{Property: property}})
	}
	if got, want := selectFailures(failed, 3), []int{0, 29, 1}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	if got := selectFailures(failed[:2], 3); len(got) != 2 {
		t.Errorf("found %v of two failures", got)
	}
}
