package question

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

var builtinLab = sync.OnceValues(func() (*scenarios.Lab, error) { return builtin.NewLab() })

func testLab(t testing.TB) *scenarios.Lab {
	t.Helper()
	lab, err := builtinLab()
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

func mustParse(t testing.TB, text string) *Question {
	t.Helper()
	q, err := Parse(testLab(t), text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return q
}

func mustAsk(t testing.TB, text string) (*Question, *Answer) {
	t.Helper()
	q := mustParse(t, text)
	answer, err := q.Ask(t.Context())
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return q, answer
}

// checkClaims asks a question that has the key `answer`, and opens each of its runs in the stepper.
func checkClaims(t *testing.T, text string) {
	t.Helper()
	q, answer := mustAsk(t, text)
	if q.Claims == nil {
		t.Fatalf("%s claims nothing", text)
	}
	for _, failure := range q.FalseClaims(answer) {
		t.Errorf("%s\n%s", text, render.English(failure))
	}
	for _, r := range answer.Results {
		if r.Run == nil {
			continue
		}
		count := 0
		for _, e := range r.Run.Story {
			if e.Number != 0 {
				if count++; e.Number != count {
					t.Errorf("%s\nevent %d has the number %d", text, count, e.Number)
				}
			}
		}
		if count != r.Run.Events {
			t.Errorf("%s\n%d events are numbered, want %d", text, count, r.Run.Events)
		}
		source, err := r.Source(render.English)
		if err != nil {
			t.Fatal(err)
		}
		c := stepper.NewController(t.Context(), stepper.Config{Source: source, Render: render.English})
		if stepper.RunTasks(c.Open(0, 0)); c.Err != nil {
			t.Fatal(c.Err)
		}
		if got, want := len(c.Tree.Branch().Stops()), len(r.Run.Story)+1; got != want {
			t.Errorf("%s\nthe stepper stops %d times, want %d", text, got, want)
		}
	}
}

func TestExamples(t *testing.T) {
	examples, err := Examples(testLab(t), course.Builtin())
	if files, _ := exampleFiles.ReadDir("examples"); err != nil || len(examples) != len(files) {
		t.Fatalf("the course lists %d of %d questions: %v", len(examples), len(files), err)
	}
	for _, example := range examples {
		text, _ := exampleFiles.ReadFile("examples/" + example.Name + ".txt")
		checkClaims(t, string(text))
	}
}

// readQuestions returns the questions in a file of testdata.
func readQuestions(t *testing.T, name string) []string {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(string(data), "\n\n")[1:]
}

func TestPublicQuestions(t *testing.T) {
	for i, text := range readQuestions(t, "public.txt") {
		if i%effort.Of(9, 9, 1) == 0 {
			t.Run(strconv.Itoa(i+1), func(t *testing.T) { checkClaims(t, text) })
		}
	}
}

func TestSketchedPaxosLeaderProposes(t *testing.T) {
	checkClaims(t, "protocol: paxos; n1: leads 1.1; n2: promised 1.1; n3: promised 1.1; goal: n2 accepts X; answer: yes")
}

// TestEveryRuleDoesItsHarm checks the most common question: what breaks without this rule?
func TestEveryRuleDoesItsHarm(t *testing.T) {
	for _, p := range Protocols(testLab(t)) {
		for i, rule := range p.Lab.Blackboard.Rules {
			if rule.Harm != "" && (effort.Long() || p.Name == "raft" && i == 0 || p.Sharded) {
				t.Run(p.Name+"/"+rule.Name, func(t *testing.T) { checkClaims(t, "protocol: "+p.Name+"; rule: "+rule.Name+"; answer: yes") })
			}
		}
	}
}

// TestCorrectProtocolsDoNoHarm would fail if a goal were true of a state in which nothing is wrong.
func TestCorrectProtocolsDoNoHarm(t *testing.T) {
	for _, p := range Protocols(testLab(t)) {
		asked := map[string]bool{"": true}
		for _, rule := range p.Lab.Blackboard.Rules {
			if asked[rule.Harm] {
				continue
			}
			asked[rule.Harm] = true
			text := "protocol: " + p.Name + "; goal: " + rule.Harm + "; events: " + strconv.Itoa(effort.Of(2, 2, 4))
			if _, answer := mustAsk(t, text); answer.Results[0].Verdict == Yes {
				t.Errorf("%s: %s", text, render.English(answer.Results[0].Reason))
			}
		}
	}
}

// TestNoReachableStateIsCalledImpossible tests the rules behind a plain "no" against the real nodes.
func TestNoReachableStateIsCalledImpossible(t *testing.T) {
	for _, text := range []string{
		"protocol: raft; allow: writes, heartbeats, restarts; goal: two nodes lead in one term",
		"protocol: raft; nodes: 5; allow: writes; goal: two nodes lead in one term",
		"protocol: zab; allow: writes; goal: two nodes lead in one term",
		"protocol: paxos; goal: X is chosen",
		"protocol: paxos; nodes: 4; goal: X is chosen",
		"protocol: twopc; allow: restarts; goal: n2 commits",
		"protocol: paxoscommit; allow: restarts; goal: n2 commits",
	} {
		c, err := newCluster(mustParse(t, text))
		if err != nil {
			t.Fatal(err)
		}
		s := search{cluster: c, goal: &predicate.Predicate{}, isGuided: true, eventsMax: maxEvents, statesMax: effort.Of(3000, 10_000, 150_000)}
		s.collect = func(p *position) bool {
			var nodes []protocols.Sketch
			for _, node := range c.view(p.state).Nodes {
				nodes = append(nodes, asWritten(c.board, *node))
			}
			if why := c.context.Contradiction(nodes); !why.IsZero() {
				t.Fatalf("%s\nreaches %+v, but: %s", text, nodes, render.English(why))
			}
			return true
		}
		if _, err := s.run(t.Context(), []*position{{state: c.driver.Initial()}}); err != nil || len(s.visited) < 100 {
			t.Fatalf("%s: %d states, error %v", text, len(s.visited), err)
		}
	}
}

func TestVerdicts(t *testing.T) {
	for text, want := range map[string]Verdict{
		"protocol: raft; n1: 1 2; n2: 1 2; n3: 1; goal: entry 2 is overwritten":                                              Impossible,
		"protocol: raft; n1: 1 2, term 4; n2: 1 2; n3: 1 3; goal: entry 2 is overwritten":                                    Yes,
		"protocol: raft; n1: 1 2; n2: 1 2; n3: 1; goal: entry 2 is overwritten; rule: no election restriction":               Yes,
		"protocol: raft; n1: 1, 1, term 2; n2: term 2, 1, 1; n3: [1]; goal: n3 leads":                                        NoWithinBounds,
		"protocol: raft; n1: 1 2; n2: 2 2; goal: n1 leads":                                                                   Impossible,
		"protocol: raft; n1: 1 2 3; events: 2":                                                                               NoWithinBounds,
		"protocol: raft; n1: 1 2, committed 2; n2: 1 2; n3: 1 3; goal: a committed entry is lost":                            Impossible,
		"protocol: raft; n1: 1 1; n2: 1; n3: 1; goal: n2 has 1 1":                                                            Yes,
		"protocol: raft; n1: leader":                                                                                         Yes,
		"protocol: raft; n1: 1, leader; n2: 1, leader; rule: forget the vote in a restart; goal: two nodes lead in one term": Yes,
		"protocol: paxos; n1: 5.1 X; n2: promised 5; n3: promised 5; goal: X is chosen":                                      Yes,
		"protocol: paxos; n1: promised 1, accepted 2 X; rule: accept without raising the promise; goal: this state occurs":   Yes,
		"protocol: paxos; n1: promised 1, accepted 2 X; rule: accept without raising the promise; goal: X is chosen":         Undecided,
		"protocol: zab; goal: n2 leads and n3 leads":                                                                         Yes,
		"protocol: zab; n1: leader; goal: n3 leads":                                                                          Yes,
		"protocol: paxos; goal: a write succeeds at n3 and a read succeeds at n3":                                            Yes,
		"protocol: twopc; n1: undecided; n2: voted no; goal: n1 aborts":                                                      Yes,
		"protocol: threepc; n1: committed; n3: aborted":                                                                      Yes,
		"protocol: twopc; n1: committed; n2: aborted":                                                                        Impossible,
		"protocol: threepc; goal: n2 aborts":                                                                                 Yes,
	} {
		if _, answer := mustAsk(t, text); answer.Results[0].Verdict != want {
			t.Errorf("%s: %s, want %s", text, answer.Results[0].Verdict, want)
		}
	}
}

func TestImpossibleStartGetsNoYes(t *testing.T) {
	for text, want := range map[string]Verdict{
		"raft; n1: 1 1, committed 2, term 3; n2: 1 1; n3: 1, leader, term 2; goal: a committed entry is lost": Impossible,
		"raft; n1: 1 1, committed 2, term 3; n2: 1 1; n3: 1, leader, term 2; goal: n3 leads":                  Undecided,
		"raft; n1: 1 1, term 2; n2: 1 1, term 2; n3: 1, leader, term 2; goal: entry 2 is overwritten":         Impossible,
		"raft; n1: 1 2; n2: 1 2; n3: 1 3; goal: entry 2 is overwritten":                                       Undecided,
		"zab; n1: 1 1; n2: 1 1; n3: 1 2; goal: entry 1:2 is overwritten":                                      Undecided,
	} {
		_, answer := mustAsk(t, "protocol: "+text)
		r := answer.Results[0]
		if r.Verdict != want || !r.Reason.Has("question.refuted-start") && !r.Reason.Has("question.impossible-start") {
			t.Errorf("%s: %s, want %s: %s", text, r.Verdict, want, render.English(r.Reason))
		}
	}
}

func TestAnswerNamesItsPremises(t *testing.T) {
	for text, id := range map[string]string{
		"raft; n1: 1 1; goal: n1 leads":                   "question.assumed-start",
		"zab; n1: 2:1; n2: 1:3; n3: 1:3; goal: n1 leads":  "question.assumed-history",
		"raft; n1: 1 1; n2: 1 2; n3: 1 1; goal: n2 leads": "question.refuted-start",
		"zab; reads: sync; goal: a read is stale":         "question.bound.settings",
		"raft; goal: an acknowledged write is lost":       "question.bound.faults",
		"raft; partition: n1 | n2 n3; goal: n1 leads":     "question.bound.stay-apart",
	} {
		_, answer := mustAsk(t, "protocol: "+text)
		if said := i18n.Sentences(append(answer.Setting, answer.Results[0].Bounds...)...); !said.Has(id) {
			t.Errorf("%s: %s is not in: %s", text, id, render.English(said))
		}
	}
}

func TestEveryListedGoalCanBeAsked(t *testing.T) {
	for _, goal := range ExampleGoals(&mustParse(t, "protocol: zab; goal: n1 leads").Protocol) {
		start := "n1: 1 1 1; "
		if goal == "linearizable is violated" {
			start = ""
		}
		mustParse(t, "protocol: zab; nodes: 4; "+start+"goal: "+goal)
	}
}

func TestNotationOfExams(t *testing.T) {
	checkClaims(t, "protocol: paxos; n1: accepted 2 5; n2: accepted 4 10; n3: (4,10); goal: 10 is chosen; answer: yes")
	checkClaims(t, "protocol: zab; n1: 1:8; n2: 1:8; n3: 1:7; goal: n2 leads; answer: yes")
	checkClaims(t, "protocol：raft；n1：1 1，term 2；goal：n1 leads；answer：yes")
}

func TestErrorsNameTheirLine(t *testing.T) {
	for _, second := range []string{
		"protocol: paxos", "n8: 1", "n0: 1", "n1: 1 x", "n1: term 2, term 3", "n1: 1, committed 2", "n1: committed 2", "n1: 70000",
		"n1: leader, down", "nodes: 9", "events: 0", "w: 2", "reads: lease", "reads: fast",
		"partition: n1 n2 n3", "partition: n1 | n1 n2", "partition: n1 n2 |", "nodes: 4; partition: n1 | n2 n3",
		"rule: none", "goal: n9 leads", "goal: entry 1 is overwritten", "goal: X is chosen", "allow: floods", "logs: 1 2", "goal: n1 leads; answer: perhaps",
	} {
		var invalid *Error
		if _, err := Parse(testLab(t), "protocol: raft\n"+second); !errors.As(err, &invalid) || invalid.Line != 2 {
			t.Errorf("%s: got %v, want an error in line 2", second, err)
		}
	}
}

func TestLinkHoldsTheQuestionWithoutItsAnswer(t *testing.T) {
	q := mustParse(t, "# n1 wins.\nprotocol: raft\nn1: 1 1; goal: n1 leads\nanswer: yes")
	if text, ok := FromLink("https://example.org/lab/" + q.Link()); !ok || text != "protocol: raft\nn1: 1 1\ngoal: n1 leads" {
		t.Errorf("got %q", text)
	}
}

// FuzzParse checks that no text makes the parser, or the nodes that start from it, panic.
func FuzzParse(f *testing.F) {
	for _, name := range course.Builtin().Questions {
		text, _ := exampleFiles.ReadFile("examples/" + name + ".txt")
		f.Add(string(text))
	}
	f.Add("protocol: raft; n1: 1 2, leader, acked by n2 n3, committed 1; n2: 1 2, voted for n1; goal: n1 commits entry 2")
	f.Add("protocol: paxos; n1: leads 3.1; n2: promised 3.1, accepted 2.2 X; goal: n3 accepts Y and X is chosen")
	f.Add("protocol: zab; n1: 1:1 1:2 2:1, epoch 3; goal: n2 has 1 1 2")
	f.Add("protocol: quorumstore; n: 3; w: all; sloppy: on; partition: n1 n4 | n2 n3 n5; goal: a read is stale at n4")
	f.Fuzz(func(t *testing.T, text string) {
		q, err := Parse(testLab(t), text)
		if err != nil || !q.refute(q.Goals[0]).Reason.IsZero() {
			return
		}
		c, err := newCluster(q)
		if err != nil {
			t.Fatal(err)
		}
		s := search{cluster: c, goal: q.Goals[0], isGuided: true, eventsMax: 2, statesMax: 50}
		if _, err := s.run(t.Context(), []*position{{state: c.driver.Initial()}}); err != nil {
			t.Fatal(err)
		}
	})
}
