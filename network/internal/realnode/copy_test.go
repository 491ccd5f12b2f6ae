package realnode

import (
	"slices"
	"testing"
)

func TestBestCopy(t *testing.T) {
	for name, copies := range map[string][]Copy{ // The first is the best.
		"a deposed leader is longer":        {{Epoch: 2, Revision: 5}, {Epoch: 1, Revision: 9}},
		"a follower lags":                   {{Epoch: 2, Revision: 5}, {Epoch: 2, Revision: 4}},
		"a new disk knows the latest epoch": {{Epoch: 2, Revision: 5}, {Epoch: 3, IsDamaged: true}, {Epoch: 1, Revision: 9, Missing: 1}},
		"a damaged log is as long":          {{Epoch: 2, Revision: 5}, {Epoch: 2, Revision: 5, Missing: 1}},
		"only a damaged log is recent":      {{Epoch: 2, Revision: 50, Missing: 1}, {Epoch: 1, Revision: 5}},
	} {
		for _, want := range []int{0, len(copies) - 1} {
			if _, index, err := Best(copies); index != want || err != nil {
				t.Errorf("%s: copy %d of %+v, %v", name, index, copies, err)
			}
			slices.Reverse(copies)
		}
	}
	if _, _, err := Best([]Copy{{Epoch: 2, IsUnranked: true}, {Epoch: 1}}); err == nil {
		t.Error("a copy that cannot be ranked is chosen")
	}
}
