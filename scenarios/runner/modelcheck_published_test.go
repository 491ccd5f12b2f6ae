package runner

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// publishedLengths holds the lengths of the shortest published counterexamples for ZooKeeper's bugs.
// Their specifications have coarser steps than our model: an election with its discovery is one
// step, and so is handling a message together with its fsync. Each begins with one step that
// establishes a leader, a committed transaction and a pending one.
var publishedLengths = map[string]int{
	"zab-memory-kept":              9,  // ZOOKEEPER-2845
	"zab-newleader-before-durable": 14, // 3911; 21 for 4646
	"zab-epoch-before-history":     21, // 4643
	"zab-old-log-writer":           13, // 4712
	"zab-uptodate-before-applied":  13, // 3023
	"zab-commit-unmatched":         20, // 4394
}

// publishedStarts holds scenarios that lead to such a first state, for the bugs that the default check
// reaches by a longer way.
var publishedStarts = map[string]string{
	"zab-memory-kept": `
links: {client-delay: 0s}
clients: [{at: n3, retry: [n2, n1]}, {at: n1, retry: [n3, n2]}]
workload: {script: [{at: 5050ms, client: c1, write: x, value: a}, {at: 5050ms, client: c2, write: x, value: b}]}
timeline: [{at: 5050ms, deliver: [n1 -> n3, n3 -> n2]}]
check: {from: 5050ms, breaks: 1}
`,
	"zab-uptodate-before-applied": `
workload: {script: [{at: 6s, client: c1, write: x, value: a}, {at: 9s, client: c2, read: x}]}
timeline: [{at: 5s, crash: n2}]
check: {from: 7s}
`,
}

// minorSteps matches the steps that the published counterexamples do not count, such as votes,
// discovery before ACKEPOCH, fsyncs, and the round trip of the read that reveals the bug.
var minorSteps = rendertest.MustCompile("en",
	`^<model.step.deliver Message=(Notification|FollowerInfo|LeaderInfo|Request|ReadIndex|ReadIndexReply|Ping|Pong)\b.*>`+
		`|<model.step.fsync>$|<model.step.disconnect>|<model.step.fire Timer=finalize>$|<model.step.request>`)

// TestRunsAreNoLongerThanPublished checks that the counterexamples for ZooKeeper's bugs are no
// longer than the published ones, when counted in equally coarse steps. Everything before the start
// of the search counts as one step.
func TestRunsAreNoLongerThanPublished(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1; TestSearchFindsMutants has the lengths of these runs")
	}
	for _, m := range catalog.All().Mutants() {
		most, known := publishedLengths[m.Name]
		if !known {
			continue
		}
		if start, ok := publishedStarts[m.Name]; ok {
			m.Check = protocols.MutantCheck{Scenario: start}
		}
		model := mutantModel(t, m, m.Name)
		r := searchModel(t, model, explore.Options{Workers: 1, StopAtViolation: true, MaxStates: 2_000_000})
		at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Verdict == verdict.Violated })
		if at < 0 {
			t.Errorf("%s: nothing is broken", m.Name)
			continue
		}
		count, epochs := 1, map[string]bool{}
		var counted []string
		for _, label := range r.Findings[at].Path.Steps {
			step := render.English(model.DescribeStep(label))
			if minorSteps.MatchString(step) {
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
