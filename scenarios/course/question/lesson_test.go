package question

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// beyondQuestions says what a question would need to state the conclusion of a lesson.
var beyondQuestions = map[string]string{
	"acid-and-base":        "sagas and an outbox",
	"paxos-duel":           "liveness",
	"paxos-log":            "several slots",
	"zab-snap":             "snapshots",
	"zab-corrupt-record":   "damaged disks",
	"raft-one-way-link":    "links that fail in one direction",
	"raft-joint-consensus": "changes of members",
	"raft-snapshot":        "snapshots",
}

// protocolLessons returns the lessons of the course's first track. The later ones are about applications.
func protocolLessons() (names []string) {
	for i, chapter := range course.Builtin().Outline.Chapters {
		if i > 0 && chapter.Track != "" {
			break
		}
		names = append(names, chapter.Lessons...)
	}
	return names
}

func TestConclusionsOfLessons(t *testing.T) {
	isAsked := map[string]bool{}
	for _, text := range readQuestions(t, "lessons.txt") {
		isAsked[mustParse(t, text).Title] = true
		checkClaims(t, text)
	}
	for _, name := range protocolLessons() {
		if !isAsked[name] && beyondQuestions[name] == "" {
			t.Errorf("testdata/lessons.txt lacks the conclusion of %s", name)
		}
	}
}

// TestNoSimulatedStateIsCalledImpossible complements the test with searched states: the simulator reorders messages,
// and takes time to write to disks.
func TestNoSimulatedStateIsCalledImpossible(t *testing.T) {
	checked := 0
	for _, name := range strings.Fields(`raft-election raft-log-repair raft-old-term raft-figure-8 raft-one-way-link raft-leader-crash
		zab-election zab-diff zab-trunc zab-isolated-leader zab-partition zab-leader-crash zab-restarts
		paxos-one-value paxos-second-proposer paxos-duel`) {
		scenario, err := testLab(t).Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(effort.Of(1, 1, 10)) {
			for run := range scenario.Runs {
				tree, err := stepper.NewTree(t.Context(), &stepper.Source{Lab: testLab(t), Scenario: scenario, Seed: seed + 1}, run)
				if err != nil {
					t.Fatal(err)
				}
				checked += checkSimulatedStates(t, name, tree)
			}
		}
	}
	if t.Logf("%d states", checked); checked < 1000 {
		t.Error("too few states were checked")
	}
}

// checkSimulatedStates checks the states of a run for as long as the logs are complete, and returns their number.
func checkSimulatedStates(t *testing.T, name string, tree *stepper.Tree) (count int) {
	t.Helper()
	setup := tree.World().Setup()
	narrator := narrate.Of(setup)
	for ; count < min(tree.Branch().Len(), effort.Of(200, 200, 3000)); count++ {
		tree.GoToStep(count + 1)
		c := predicate.Context{Board: setup.Protocol.Lab.Blackboard, Names: setup.Names}
		state := predicate.State{IsViolated: func(string) bool { return false }}
		for _, machine := range tree.World().Nodes {
			d := narrator.DescribeNode(tree.World(), machine.ID)
			if len(d.Log) > 0 && (d.Log[0].Snapshot || d.Log[0].Index > 1) {
				return count
			}
			s := asWritten(c.Board, predicate.SketchOf(&d, machine.Up))
			c.Start = append(c.Start, s)
			state.Nodes = append(state.Nodes, &s)
		}
		isViolated := slices.ContainsFunc(c.Violations(), func(p *predicate.Predicate) bool {
			holds, _ := p.Holds(&state)
			return holds
		})
		if why := c.Contradiction(c.Start); isViolated || !why.IsZero() {
			t.Errorf("%s reaches %+v in step %d, which is called impossible. %s", name, c.Start, count+1, render.English(why))
			return count
		}
	}
	return count
}

// asWritten returns the state of a real node as a question would give it.
func asWritten(board *protocols.Blackboard, s protocols.Sketch) protocols.Sketch {
	// A picture of Zab shows the current epoch, but a question gives the accepted one.
	if board.TermName == "epoch" {
		s.Term = max(s.Term, lastTerm(&s))
	}
	// A question's "leads" says more of a proposer than a picture's: it has found no value.
	s.Leads = s.Leads && board.Notation != protocols.BallotAndValue
	return s
}
