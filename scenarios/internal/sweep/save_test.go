package sweep

import (
	"slices"
	"testing"
)

func TestSelectFailures(t *testing.T) {
	var failed []Failure
	for seed := range uint64(30) {
		cause := "common"
		if seed == 29 {
			cause = "rare"
		}
		failed = append(failed, Failure{Seed: seed, Cause: cause})
	}
	if got, want := selectFailures(failed, 3), []int{0, 29, 1}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	if got, want := selectFailures(failed, 1), []int{0, 29}; !slices.Equal(got, want) {
		t.Errorf("with more causes than the limit: found %v, want %v", got, want)
	}
	if got := selectFailures(failed[:2], 3); len(got) != 2 {
		t.Errorf("found %v of two failures", got)
	}
}
