package admin_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestDigestMismatch checks that a follower counts a mismatch at the leader's periodic marks if,
// and only if, its data differs from the leader's.
func TestDigestMismatch(t *testing.T) {
	leader := newTestNode(t, "zookeeper", nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go leader.service.CompareReplicas(ctx, 5*time.Millisecond)
	var earlier, later string // two marks, of which the second has the digest at the first
	leader.await("a mark with a digest", func() bool {
		leader.driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) {
			later = node.(protocols.Replica).StateMachine().(*tree.Tree).Marked.Name
		})
		_, digest, found := strings.Cut(later, " ")
		earlier, _, _ = strings.Cut(digest, "=")
		return found
	})
	for _, alarms := range []string{"0", "1"} {
		follower := newTestNode(t, "zookeeper", nil)
		if alarms == "1" {
			backup, _ := treeBackup(t, time.Time{})
			follower.adminRequest("PUT", "/backup", backup)
		}
		for i, text := range []string{earlier, later} {
			if a := follower.driver.Request(ctx, 0, uint64(i+1), tree.Mark{Name: text}); a.Err != nil || a.Refusal != "" {
				t.Fatalf("%+v", a)
			}
		}
		if status, said := follower.adminRequest("GET", "/digest?mark="+strings.Fields(later)[0], ""); status != 200 {
			t.Fatalf("%d %s", status, said)
		}
		if _, metrics := follower.adminRequest("GET", "/metrics", ""); !strings.Contains(metrics, `digest_mismatches_count{node="1"} `+alarms+"\n") {
			t.Errorf("the alarm was not raised %s times", alarms)
		}
	}
}
