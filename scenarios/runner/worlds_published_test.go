package runner

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
)

// published are the lengths of the shortest runs that were published for errors of
// ZooKeeper, found in specifications whose steps are larger than ours: an election with
// its discovery is one, and so is what a node does with a message, its disk included;
// who loses touch with a leader knows it at once. They begin with a leader, a
// transaction that is committed and one that is under way, all of it one step.
var published = map[string]int{
	"zab-memory-kept":              9,  // ZOOKEEPER-2845
	"zab-newleader-before-durable": 14, // 3911; 21 for 4646
	"zab-epoch-before-history":     21, // 4643
	"zab-old-log-writer":           13, // 4712
	"zab-uptodate-before-applied":  13, // 3023
	"zab-commit-unmatched":         20, // 4394
}

// parts are what in the published runs is no step by itself: votes, what discovery
// exchanges before ACKEPOCH, the round of a read that ours needs as a witness.
var parts = regexp.MustCompile(`^\S+ receives from \S+: (Notification|FollowerInfo|LeaderInfo|Request|ReadIndex|ReadIndexReply|Ping|Pong)\b` +
	`|fsync completes$|: disconnected from |timer fires: finalize$|receives the request of`)

// TestRunsAreNoLongerThanPublished: counted in steps as large as theirs, the runs that
// worlds find are no longer than the published ones. The acts that lead to where
// exploration begins are counted, too, as the first step of those.
func TestRunsAreNoLongerThanPublished(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1; TestWorldsShowMutants has the lengths of these runs")
	}
	for _, m := range catalog.All().Mutants() {
		most, known := published[m.Name]
		if !known {
			continue
		}
		model := mutantWorld(t, m, m.Name)
		r, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, Stop: true, StatesMax: 2_000_000})
		if err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Verdict == verdict.Violated })
		if at < 0 {
			t.Errorf("%s: nothing is broken", m.Name)
			continue
		}
		count, epochs := 1, map[string]bool{}
		var counted []string
		for _, label := range r.Findings[at].Path.Steps {
			step := model.Explain(label)
			if parts.MatchString(step) {
				continue
			}
			count++
			counted = append(counted, step)
			if _, rest, ok := strings.Cut(step, "AckEpoch{"); ok { // the learner is brought up to date
				epoch := regexp.MustCompile(`\bepoch: \d+`).FindString(rest)
				if !epochs[epoch] && strings.Contains(rest, "counted: true") { // and the election before
					count++
				}
				epochs[epoch] = true
			}
		}
		t.Logf("%s: %d steps, %d as published, where %d are", m.Name, len(r.Findings[at].Path.Steps), count, most)
		if count > most {
			t.Errorf("%s: %d steps, published are %d:\n%s", m.Name, count, most, strings.Join(counted, "\n"))
		}
	}
}
