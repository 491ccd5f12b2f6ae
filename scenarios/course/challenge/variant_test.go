package challenge

import (
	"slices"
	"strings"
	"testing"
)

// solutionOf returns the link of a shortest solution of a game.
func solutionOf(t *testing.T, g *Game) string {
	t.Helper()
	moves, _, err := g.solve(t.Context(), g.state())
	if err != nil || len(moves) != g.Challenge.Par {
		t.Fatalf("the shortest solution has %d moves, but par is %d: %v", len(moves), g.Challenge.Par, err)
	}
	for _, move := range moves {
		if err := g.Play(move.id); err != nil {
			t.Fatal(err)
		}
	}
	return g.Submission().Link()
}

// A student's variant has the same par, and its solution is of no use to another student.
func TestSolutionCannotBePassedOn(t *testing.T) {
	lab, personal := must(testLab()), &Set{Challenges: builtinSet.Challenges, IsPersonal: true}
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		skipUnlessEasy(t, c)
		link := solutionOf(t, must(personal.Start(lab, c.Name, "Kim.Lee")))
		homework := []string{link, strings.Replace(link, "kim.lee", "s1234", 1), strings.Replace(link, "&student=kim.lee", "", 1)}
		for i, grade := range NewGrader(lab, personal).Grade(strings.NewReader(strings.Join(homework, "\n"))) {
			if grade.Solved != (i == 0) {
				t.Errorf("%s is graded as %+v", homework[i], grade)
			}
		}
	})
}

// ownChallenge is the challenge of a lecturer, in which n1 leads and has an entry that the others lack.
const ownChallenge = `
name: own
par: 3
reach: n2 leads
scenario: |
  protocol: raft
  parameters: {prevote: off}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}]
  workload: {script: [{at: 3s, client: alice, write: x, value: A}]}
  timeline: [{at: 1s, fire: n1, timer: election}]
  check: {from: 2s}
opening: [request.alice]
rules: {timeouts: 1, timers: {election: [n2]}, automatic: [AppendReply]}
text: {en: {title: T, goal: G, introduction: I, explanation: E}}
`

// A goal is a predicate as in a question, and Check finds each kind of mistake.
func TestCheck(t *testing.T) {
	for change, problem := range map[[2]string]string{
		{"par: 3", "par: 3"}: "",
		{"par: 3\nreach: n2 leads", "par: 4\nreach: entry 2 is overwritten"}: "",
		{"par: 3", "par: 4"}:                                               "shortest solution has 3 moves",
		{"n2 leads", "n3 leads"}:                                           "no solution",
		{"n2 leads", "n1 leads"}:                                           "before the first move",
		{"n2 leads", "n9 leads"}:                                           "invalid `reach`",
		{"n2 leads", "who leads"}:                                          "invalid `reach`",
		{"n2 leads", "election-safety is violated"}:                        "no solution",
		{"[n2]", "[n7]"}:                                                   `unknown node "n7"`,
		{"AppendReply", "AppendRepli"}:                                     `unknown message "AppendRepli"`,
		{"par: 3", "par: 3\nfix: [cluster.tick=2m]"}:                       "`fix`",
		{"par: 3", "par: 3\nvariants: [{set: [cluster.nodes=5], par: 3}]"}: "variant 1",
		{"par: 3", "par: 3\nviolate: agreement"}:                           "either",
	} {
		c, err := Parse("own.yaml", []byte(strings.Replace(ownChallenge, change[0], change[1], 1)))
		if err == nil {
			err = c.Check(t.Context(), must(testLab()))
		}
		if (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
			t.Errorf("%q: the error is %v, want %q", change[1], err, problem)
		}
	}
}

// The course lists every built-in challenge, from the shortest to the longest.
func TestAllAreListed(t *testing.T) {
	isSorted := slices.IsSortedFunc(builtinSet.Challenges, func(a, b *Challenge) int { return a.Par - b.Par })
	if all := must(files.ReadDir("library")); len(all) != len(builtinSet.Challenges) || !isSorted {
		t.Errorf("the course lists %d of %d challenges; by par: %v", len(builtinSet.Challenges), len(all), isSorted)
	}
}
