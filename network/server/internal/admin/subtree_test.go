package admin

import (
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestRestoreThatLosesItsQuorum checks that a refusal is definite only until the last part is staged. After
// that the leader completes the restore, so an operator who tried again would restore the subtree twice.
func TestRestoreThatLosesItsQuorum(t *testing.T) {
	for _, isStaged := range []bool{false, true} {
		_, err := commitSubtree(tree.StageGraft{ID: 1, Part: 2, Last: true}, func(command protocols.Command) (protocols.Result, error) {
			if _, isPart := command.(tree.StageGraft); isPart && isStaged {
				return tree.GraftStatus{ID: 1, Parts: 2, Phase: tree.GraftApplying}, nil
			}
			return nil, adminapi.NewError(protocols.NoQuorum, "refused", "")
		})
		if err == nil || adminapi.IsOutcomeUnknown(err) != isStaged {
			t.Errorf("staged: %t; the error is %v", isStaged, err)
		}
	}
}
