package admin

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestRestoreThatLosesItsQuorum checks that a refusal is definite only until the last part is staged. After
// that the leader completes the restore, so a client that tried again would restore the subtree twice.
func TestRestoreThatLosesItsQuorum(t *testing.T) {
	var backup bytes.Buffer
	if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Protocol: "zookeeper"}, tree.New()); err != nil {
		t.Fatal(err)
	}
	for _, isStaged := range []bool{false, true} {
		r := &request{Request: httptest.NewRequest(http.MethodPut, "/backup", strings.NewReader(backup.String())), w: httptest.NewRecorder()}
		_, err := graftSubtree(r, "/", &treeMeter{before: tree.New()}, func(command protocols.Command) (protocols.Result, error) {
			if part, isPart := command.(tree.StageGraft); isPart && isStaged {
				return tree.GraftStatus{ID: part.ID, Phase: tree.GraftApplying}, nil
			}
			return nil, adminapi.NewError(protocols.NoQuorum, "refused", "")
		})
		if err == nil || adminapi.IsOutcomeUnknown(err) != isStaged {
			t.Errorf("staged: %t; the error is %v", isStaged, err)
		}
	}
}
