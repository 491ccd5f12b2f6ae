package stepper_test

import (
	"slices"
	"testing"
	"time"

	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// lessonScenario has five stops, of which the second to the fourth share a step, and a crash that
// waits for an event.
const lessonScenario = `
name: lesson
protocol: raft
clients: [{name: a, at: n1}]
workload: {script: [{at: 3s, client: a, write: x, value: A}]}
until: 5s
timeline:
  - {say: first}
  - {on: {invoke: a}, say: second}
  - {ask: third, choices: [{text: wrong, why: because}, {text: right, correct: true, why: therefore}]}
  - {say: fourth, explains: true}
  - {on: {return: a}, crash: n2}
  - {on: {send: AppendEntries}, say: fifth, shows: {crash: n2}}
`

// openLesson returns a controller at the start of a scenario, and a function that gives it a command
// and returns the narration afterwards.
func openLesson(t *testing.T, scenario string) (*stepper.Controller, func(stepper.CommandName, int) stepper.Narration) {
	t.Helper()
	source := &stepper.Source{Lab: lab(), Scenario: parsed(t, scenario), Seed: 1}
	c := stepper.NewController(t.Context(), stepper.Config{Source: source, Render: render.English})
	if stepper.RunTasks(c.Open(0, 0)); c.Err != nil {
		t.Fatal(c.Err)
	}
	return c, func(name stepper.CommandName, number int) stepper.Narration {
		stepper.RunTasks(c.Do(stepper.Command{Name: name, Number: number}))
		return c.Narration()
	}
}

// Next and Previous visit every stop, also within one step, and nothing between the stops.
func TestNextWalksFromStopToStop(t *testing.T) {
	c, do := openLesson(t, lessonScenario)
	var visited []int
	for _, name := range slices.Concat(slices.Repeat([]stepper.CommandName{stepper.Next}, 5), slices.Repeat([]stepper.CommandName{stepper.Previous}, 4)) {
		n := do(name, 0)
		if visited = append(visited, n.Number); !n.IsAtStop || n.Count != 5 {
			t.Errorf("after %s to step %d the narration is %+v", name, c.Tree.Step(), n)
		}
	}
	if want := []int{2, 3, 3, 4, 5, 4, 3, 2, 1}; !slices.Equal(visited, want) { // Next reveals the answer of stop 3.
		t.Errorf("visited the stops %v, want %v", visited, want)
	}
	do(stepper.GoToStop, 4)
	if do(stepper.Move, -1); do(stepper.Move, 1).Number != 2 || !c.StopsPlayback() {
		t.Errorf("on entering the step again, the narration is %+v", c.Narration())
	}
}

// A question hides its answer until the user has chosen, and explains each choice.
func TestChoicesAreExplained(t *testing.T) {
	c, do := openLesson(t, lessonScenario)
	if n := do(stepper.GoToStop, 3); !n.AwaitsPrediction || n.Correct != 0 || !n.Explanation.IsZero() || len(n.Choices) != 2 {
		t.Errorf("before the prediction the narration is %+v", n)
	}
	if n := do(stepper.Predict, 3); !n.AwaitsPrediction || !c.Notice.Has("timeline.no-such-choice") {
		t.Errorf("a choice that does not exist gives %+v, %v", n, c.Notice)
	}
	for choice, id := range []string{"timeline.answer.revealed", "timeline.answer.wrong", "timeline.answer.right"} {
		if n := do(stepper.Predict, choice); n.AwaitsPrediction || n.Chosen != choice || n.Correct != 2 || !n.Explanation.Has(id) {
			t.Errorf("after choice %d the narration is %+v", choice, n)
		}
	}
}

// Narration ends at the first false claim, and when the user prevents a fault that waited for an event.
func TestNarrationEndsWhereItIsFalse(t *testing.T) {
	c, do := openLesson(t, lessonScenario+"  - {on: {fsync: n2}, say: sixth}\n  - {at: 5s, say: seventh}\n")
	if n := do(stepper.GoToStep, c.Tree.StepCount()); n.Count != 5 || n.Text != "" || len(c.Tree.Violations()) != 1 {
		t.Errorf("at the end the narration is %+v, and the violations are %v", n, c.Tree.Violations())
	}
	n := do(stepper.PreventFault, 0)
	if b := c.Tree.Branch(); b.Parent == nil || !c.Tree.World().Nodes[1].Up || n.Count != 3 || len(c.Tree.Violations()) != 0 {
		t.Errorf("without the crash the narration is %+v, and the notice %v", n, c.Notice)
	}
}

// A lesson ends with its conclusion after its last run, and never with a list of the guarantees that were given up.
func TestLessonEndsWithConclusion(t *testing.T) {
	for name, hasOneRun := range map[string]bool{"paxos-one-value": true, "3pc-split": false} {
		text, err := library.Files.ReadFile(name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		c, do := openLesson(t, string(text))
		for c.Tree.Step() < c.Tree.StepCount() {
			do(stepper.Move, 1)
		}
		if summary, suggestions := c.Ending(); summary.Has("stepper.ending.given-up") || hasOneRun != (summary.Text == c.Tree.Scenario.Conclusion) || len(suggestions) == 0 {
			t.Errorf("%s ends with %q and %d suggestions", name, render.English(summary), len(suggestions))
		}
	}
}

// The user's heal ends a hold, although no link is cut. Afterwards there is nothing left to heal.
func TestHealReleasesHeldMessages(t *testing.T) {
	c, do := openLesson(t, "{name: hold, protocol: raft, until: 5s, timeline: [{at: 1s, lead: n1}, {at: 3s, hold: {cut: [n1 -> n2]}, first: 1, for: 1500ms}]}")
	for c.Tree.Branch().Time(c.Tree.Step()) < 4*time.Second {
		c.Tree.GoToStep(c.Tree.Step() + 1)
	}
	healedAt := c.Tree.Branch().Time(c.Tree.Step())
	do(stepper.HealLinks, 0)
	var releases []time.Duration
	for row := range c.Tree.Branch().AllRows() {
		if row.Text.Has("narrate.fault.release") {
			releases = append(releases, c.Tree.Branch().Time(row.Step))
			c.Tree.GoToStep(row.Step)
		}
	}
	if !slices.Equal(releases, []time.Duration{healedAt}) {
		t.Errorf("healed at %v, and messages are released at %v", healedAt, releases)
	}
	if _, refusal := interventionFor(c.Tree, stepper.Command{Name: stepper.HealLinks}); refusal.IsZero() {
		t.Error("a second heal is accepted")
	}
}

// A violation is a trade-off only if the scenario expects it.
func TestUnexpectedViolationIsNoTradeoff(t *testing.T) {
	const text = `{name: stale, protocol: raft, parameters: {reads: local}, clients: [{name: a, at: n1}, {name: b, at: n3}], until: 5s, ` +
		`timeline: [{at: 1s, lead: n1}, {at: 2s, partition: {isolate: n3}}], ` +
		`workload: {script: [{at: 3s, client: a, write: x, value: A}, {at: 4s, client: b, read: x}]}, expect: {all: {linearizable: `
	for expected, isTradeoff := range map[string]bool{"violated": true, "holds": false} {
		c, do := openLesson(t, text+expected+"}}}")
		do(stepper.GoToStep, c.Tree.StepCount())
		if givenUp, suggestions := c.Ending(); givenUp.Has("check.tradeoff.consistency") != isTradeoff || len(suggestions) == 0 {
			t.Errorf("linearizable: %s ends with %q and %d suggestions", expected, render.English(givenUp), len(suggestions))
		}
	}
}
