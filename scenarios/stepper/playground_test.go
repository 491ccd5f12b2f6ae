package stepper_test

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// openPlayground returns a controller that waits after each action, as the terminal's does.
func openPlayground(t *testing.T, p stepper.Playground) *stepper.Controller {
	t.Helper()
	c := stepper.NewController(t.Context(), stepper.Config{Source: &stepper.Source{Lab: lab(), Seed: 1}, SkipsReactions: true})
	if stepper.RunTasks(c.OpenPlayground(p)); c.Tree == nil {
		t.Fatalf("%+v: %s", p, render.English(c.Notice))
	}
	return c
}

// mustDo executes commands, none of which may be refused.
func mustDo(t *testing.T, c *stepper.Controller, commands ...stepper.Command) {
	t.Helper()
	for _, command := range commands {
		if stepper.RunTasks(c.Do(command)); c.Err != nil || c.Notice.Has("stepper.notice.refused") {
			t.Fatalf("%+v: %s", command, render.English(c.Notice))
		}
	}
}

func atNode(name stepper.CommandName, node protocols.NodeID) stepper.Command {
	return stepper.Command{Name: name, Node: node}
}

// outcomes lists the outcomes of the user's requests so far. A bar separates those of two clusters.
func outcomes(c *stepper.Controller) string {
	v := c.Values()
	lists := make([]string, len(v.Clusters))
	for _, action := range v.Actions {
		for i, answer := range action.Answers {
			if action.IsOwn {
				lists[i] = strings.TrimSpace(lists[i] + " " + string(answer.Outcome))
			}
		}
	}
	return strings.Join(lists, " | ")
}

func partition(sides ...int) stepper.Command {
	return stepper.Command{Name: stepper.Partition, Sides: sides}
}

var (
	twoAgainstThree = partition(0, 0, 1, 1, 1)
	healAll         = stepper.Command{Name: stepper.HealLinks}
	goToEnd         = stepper.Command{Name: stepper.GoToStep, Number: 1 << 30}
)

// TestProofOfCAP plays the default playground forwards and back.
func TestProofOfCAP(t *testing.T) {
	c := openPlayground(t, stepper.DefaultPlayground())
	previous, next := stepper.Command{Name: stepper.Previous}, stepper.Command{Name: stepper.Next}
	for _, step := range []struct {
		command               stepper.Command
		outcomes, explanation string
	}{
		{partition(0, 0, 0, 1, 1), " | ", ""},
		{atNode(stepper.Write, 1), "answered | answered", ""},
		{atNode(stepper.Read, 5), "answered stale | answered refused", "playground.cause.cut-off"},
		{atNode(stepper.Write, 5), "answered stale answered | answered refused refused", "playground.cause.few"},
		{healAll, "lost stale answered | answered refused refused", "playground.cause.both-sides"},
		{previous, "answered stale answered | answered refused refused", "playground.cause.few"},
		{previous, "answered stale | answered refused", "playground.cause.cut-off"},
		{next, "answered stale answered | answered refused refused", "playground.cause.few"},
	} {
		mustDo(t, c, step.command)
		explanation := c.Values().Explanation
		if got := outcomes(c); got != step.outcomes || explanation.IsZero() != (step.explanation == "") || !explanation.IsZero() && !explanation.Has(step.explanation) {
			t.Fatalf("after %+v, the outcomes are %q, because: %s", step.command, got, render.English(explanation))
		}
	}
}

// TestAnotherDesignKeepsTheExperiment writes at the majority and reads at the minority, with the textbook's results.
func TestAnotherDesignKeepsTheExperiment(t *testing.T) {
	p := stepper.Playground{Protocol: "strict-quorum", Nodes: 5, Settings: "r=1 writeback=off"}
	c := openPlayground(t, p)
	mustDo(t, c, twoAgainstThree, atNode(stepper.Write, 4), atNode(stepper.Read, 1), atNode(stepper.Read, 5))
	for _, other := range [][3]string{{"zab", "", "refused"}, {"strict-quorum", "", "refused"}, {"raft", "reads=local", "stale"}} {
		p.Versus, p.VersusSettings = other[0], other[1]
		mustDo(t, c, stepper.Command{Name: stepper.ChangePlayground, Playground: p})
		if got := outcomes(c); got != "answered stale answered | answered "+other[2]+" answered" {
			t.Errorf("beside %v, the outcomes are %q", other, got)
		}
	}
}

// storeDesigns returns the designs that can hold the register of the playground of replicas. A bank has only balances.
func storeDesigns() []stepper.Design {
	return slices.DeleteFunc(stepper.Designs(lab()), func(d stepper.Design) bool { return strings.HasPrefix(d.Parameters, "transfers:") })
}

// TestClassesOfDesigns checks each declared class in a partition: an AP design serves both sides, and a CP design is never wrong.
func TestClassesOfDesigns(t *testing.T) {
	for _, design := range storeDesigns() {
		c := openPlayground(t, stepper.Playground{Protocol: design.ID, Nodes: 5})
		mustDo(t, c, twoAgainstThree, atNode(stepper.Write, 5), atNode(stepper.Read, 1), atNode(stepper.Write, 1), atNode(stepper.Read, 5), healAll)
		got := outcomes(c)
		isServed := !strings.Contains(got, "refused") && !strings.Contains(got, "unanswered")
		isWrong := strings.Contains(got, "stale") || strings.Contains(got, "lost")
		if design.CAP == "AP" && !(isServed && isWrong) || design.CAP == "CP" && (isServed || isWrong) {
			t.Errorf("%s is called %s, and its outcomes are %q", design.ID, design.CAP, got)
		}
	}
}

// TestClientMoves breaks the guarantees for a session, which a read of another client does not.
func TestClientMoves(t *testing.T) {
	for remark, commands := range map[string][]stepper.Command{
		"playground.remark.own-write": {{Name: stepper.Read, Node: 1, Client: "eli"}},
		"playground.remark.monotonic": {atNode(stepper.Read, 4), {Name: stepper.Read, Node: 1, Client: "dee"}},
		"":                            {atNode(stepper.Read, 1)},
	} {
		c := openPlayground(t, stepper.Playground{Protocol: "sloppy-quorum", Nodes: 5})
		mustDo(t, c, append([]stepper.Command{twoAgainstThree, atNode(stepper.Write, 5)}, commands...)...)
		for _, id := range []string{"playground.remark.own-write", "playground.remark.monotonic"} {
			if explanation := c.Values().Explanation; explanation.Has(id) != (id == remark) || !strings.HasSuffix(outcomes(c), "stale") {
				t.Errorf("%+v is explained by: %s", commands, render.English(explanation))
			}
		}
	}
}

// TestCausesAreTrue checks explanations for which a similar experiment has another cause.
func TestCausesAreTrue(t *testing.T) {
	write, read := func(n protocols.NodeID) stepper.Command { return atNode(stepper.Write, n) }, func(n protocols.NodeID) stepper.Command { return atNode(stepper.Read, n) }
	crash := func(n protocols.NodeID) stepper.Command { return atNode(stepper.Crash, n) }
	halves, alone := partition(0, 0, 0, 1, 1), partition(0, 1, 1, 1, 1)
	ring := stepper.Command{Name: stepper.CutLinks, Links: network.Ring(5)}
	for _, test := range []struct {
		design   string
		commands []stepper.Command
		want     string
	}{
		{"async-primary-backup", []stepper.Command{alone, write(1), healAll, read(1)}, "“write x=A” has been thrown away"},
		{"async-primary-backup", []stepper.Command{halves, write(1), healAll, halves, write(4), healAll}, "leads now, and never got the write"},
		{"async-primary-backup", []stepper.Command{crash(1), write(2), alone, atNode(stepper.Restart, 1), write(1), healAll}, "n1 leads now, and never got the write"},
		{"async-primary-backup", []stepper.Command{partition(0, 0, 0, 0, 1), crash(1), write(2), partition(0, 1, 1, 1, 2), atNode(stepper.Restart, 1), write(1), partition(0, 0, 0, 0, 1)}, "n1 leads now, and never got"},
		{"async-primary-backup", []stepper.Command{crash(1), write(1)}, "n1 is down, so it cannot answer."},
		{"sync-primary-backup", []stepper.Command{halves, write(5), healAll, read(1)}, "“write x=A” got no answer from Synchronous backups, but took effect later"},
		{"sync-primary-backup", []stepper.Command{halves, write(5), healAll, partition(0, 0, 0, 0, 1), write(2), read(2)}, "“write x=B”"},
		{"paxos-commit", []stepper.Command{twoAgainstThree, write(1), healAll, read(1)}, "“write x=A” got no answer from Paxos Commit, but took effect later"},
		{"async-primary-backup", []stepper.Command{halves, write(1), write(5), read(1)}, "Zab had not acknowledged “write x=B”"},
		{"async-primary-backup", []stepper.Command{ring, atNode(stepper.Crash, 2), write(3)}, "n3 needs 3 of the 5 copies of x, and reaches 2"},
		{"sloppy-quorum", []stepper.Command{alone, write(1), read(1)}, "n1 needs 3 of the 5 copies of x, and reaches 1: Zab refused"},
		{"sloppy-quorum", []stepper.Command{partition(0, 0, 0, 0, 1), read(5)}, "n5 needs any 2 nodes, and reaches 1"},
		{"sloppy-quorum", []stepper.Command{halves, write(1), write(4), healAll}, "Both sides of the partition changed x"},
	} {
		c := openPlayground(t, stepper.Playground{Protocol: test.design, Versus: "zab", Nodes: 5})
		mustDo(t, c, test.commands...)
		if got := render.English(c.Values().Explanation); !strings.Contains(got, test.want) {
			t.Errorf("the explanation is %q, want %q", got, test.want)
		}
	}
}

// TestBlockedNeedsOneTransaction checks that a node which is briefly in doubt once per deadline is not called blocked.
func TestBlockedNeedsOneTransaction(t *testing.T) {
	controller, _ := openLesson(t, `
name: regular
protocol: twopc
parameters: {ranges: "h,p"}
cluster: {nodes: [n1, n2, n3]}
initial: {anna: 100, john: 100}
links: {delay: 20ms}
clients: [{name: t, at: n3}]
workload:
  script:
    - {at: 1s, client: t, transfer: {from: anna, to: john, amount: 1}}
    - {at: 2s, client: t, transfer: {from: anna, to: john, amount: 1}}
until: 4s
`)
	tree := controller.Tree
	for step := range tree.StepCount() + 1 {
		if tree.GoToStep(step); tree.Verdict().Outcome != stepper.Answered {
			t.Fatalf("the verdict at step %d is %q", step, render.English(tree.Verdict().Text))
		}
	}
}

// TestSidesNodeByNode checks that moves which follow each other make one partition.
func TestSidesNodeByNode(t *testing.T) {
	c := openPlayground(t, stepper.DefaultPlayground())
	mustDo(t, c, atNode(stepper.MoveNode, 5), stepper.Command{Name: stepper.MoveNode, Node: 2, Peer: 5}, atNode(stepper.MoveNode, 3))
	if got := stepper.NameSides(c.Tree.NodeNames(), c.Tree.Sides()); got != "n1 n4 | n2 n5 | n3" || len(c.Values().Actions) != 1 {
		t.Errorf("the sides are %s after %d actions", got, len(c.Values().Actions))
	}
}

// TestRefusalOfAShard checks that the explanation names the node which has the key.
func TestRefusalOfAShard(t *testing.T) {
	c := openPlayground(t, stepper.Playground{Protocol: "2pc", Nodes: 3})
	nodes := c.Values().Clusters[0].Sides[0].Nodes
	owner := nodes[slices.IndexFunc(nodes, func(n stepper.ValueNode) bool { return len(n.Lines) > 0 && !n.HasFacts })]
	mustDo(t, c, atNode(stepper.MoveNode, owner.ID), atNode(stepper.Read, owner.ID%3+1))
	if got := render.English(c.Values().Explanation); !strings.Contains(got, "cannot reach "+owner.Name) {
		t.Errorf("%s has the key, and the explanation is: %s", owner.Name, got)
	}
}

// TestStaleBalance reads an account on both sides of a partition, after a transfer on one.
func TestStaleBalance(t *testing.T) {
	c := openPlayground(t, stepper.Playground{Protocol: "raft", Nodes: 5, Settings: "reads=local"})
	mustDo(t, c, atNode(stepper.Transfer, 1), twoAgainstThree, atNode(stepper.Transfer, 4))
	mustDo(t, c, stepper.Command{Name: stepper.Read, Node: 1, Text: "a"}, stepper.Command{Name: stepper.Read, Node: 5, Text: "z"})
	if got := outcomes(c); got != "answered answered stale answered" {
		t.Errorf("the outcomes are %q", got)
	}
}

// TestLostWrite checks that the write of a deposed primary is marked from the heal on, even after a later write.
func TestLostWrite(t *testing.T) {
	c := openPlayground(t, stepper.Playground{Protocol: "async-primary-backup", Nodes: 5})
	mustDo(t, c, atNode(stepper.Write, 1), twoAgainstThree, atNode(stepper.Write, 1))
	beforeHeal := c.Tree.Step()
	mustDo(t, c, healAll, atNode(stepper.Write, 3))
	if got := outcomes(c); got != "answered lost answered" {
		t.Errorf("after the heal, the outcomes are %q", got)
	}
	c.Tree.GoToStep(beforeHeal)
	if got := outcomes(c); got != "answered answered" {
		t.Errorf("before the heal, the outcomes are %q", got)
	}
}

func TestSplitBrainLosesOneSidesWrite(t *testing.T) {
	for design, want := range map[string]string{"async-primary-backup": "lost answered", "sloppy-quorum": "lost answered"} {
		c := openPlayground(t, stepper.Playground{Protocol: design, Nodes: 5})
		mustDo(t, c, twoAgainstThree, atNode(stepper.Write, 1), atNode(stepper.Write, 3), healAll, goToEnd)
		if got := outcomes(c); got != want {
			t.Errorf("%s: the outcomes are %q", design, got)
		}
	}
}

func TestLostTransfer(t *testing.T) {
	c := openPlayground(t, stepper.Playground{Protocol: "async-primary-backup", Nodes: 5})
	mustDo(t, c, twoAgainstThree, atNode(stepper.Transfer, 1), atNode(stepper.Transfer, 3), healAll)
	if got := outcomes(c); got != "lost answered" {
		t.Errorf("the outcomes are %q", got)
	}
}

// TestWriteInTheLogIsNotLost restarts all nodes without a quorum, so that none applies its log.
func TestWriteInTheLogIsNotLost(t *testing.T) {
	c := openPlayground(t, stepper.Playground{Protocol: "raft", Nodes: 2})
	mustDo(t, c, atNode(stepper.Write, 1), atNode(stepper.Crash, 1), atNode(stepper.Crash, 2), atNode(stepper.Restart, 1))
	c.SkipsReactions, c.ChosenLevel = false, spec.Messages
	mustDo(t, c, atNode(stepper.Restart, 2), atNode(stepper.Isolate, 1), goToEnd)
	if got := outcomes(c); got != "answered" {
		t.Errorf("the write is %s", got)
	}
}

// TestSavedExperimentRepeatsTheRun compares the histories, with their times, of each pair of designs and its scenario
// file, and opens that file as a playground again.
func TestSavedExperimentRepeatsTheRun(t *testing.T) {
	for i, design := range storeDesigns() {
		p := stepper.Playground{Protocol: design.ID, Nodes: 3, Versus: "zab", VersusSettings: "reads=local"}
		if i%2 == 0 {
			p = stepper.Playground{Protocol: "zab", Settings: "reads=local", Nodes: 3, Versus: design.ID}
		}
		c := openPlayground(t, p)
		mustDo(t, c, atNode(stepper.Write, 1), atNode(stepper.Crash, 2), atNode(stepper.Isolate, 1), atNode(stepper.Transfer, 3), atNode(stepper.Restart, 2))
		mustDo(t, c, atNode(stepper.Pause, 3), atNode(stepper.Resume, 3), healAll, stepper.Command{Name: stepper.Read, Node: 2, Client: "ann"})
		file, refusal := c.Tree.Experiment()
		scenario, err := lab().Parse("experiment", strings.NewReader(file))
		if err != nil {
			t.Fatalf("%s: %v %s", design.ID, err, render.English(refusal))
		}
		reopened := stepper.OpenExperiment(lab(), scenario, 1)
		if reopened == nil || reopened.Playground() != p {
			t.Fatalf("this file does not open as its playground:\n%s", file)
		}
		for _, source := range []*stepper.Source{{Lab: lab(), Scenario: scenario, Seed: 1}, reopened} {
			saved, err := stepper.NewCheckedTree(t.Context(), source, 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, pair := range [][2]*stepper.Tree{{saved, c.Tree}, {saved.Beside(), c.Tree.Beside()}} {
				got, want := pair[0].Branch().Result().History, pair[1].Branch().Result().History
				if len(want) != 3 || !reflect.DeepEqual(got, want) {
					t.Errorf("%s gives\n%+v\nand the playground\n%+v", file, got, want)
				}
			}
		}
	}
}

// TestEveryChoiceWorks checks that each design is offered in every size, and answers a write with every setting.
func TestEveryChoiceWorks(t *testing.T) {
	for _, design := range storeDesigns() {
		settings := openPlayground(t, stepper.Playground{Protocol: design.ID, Nodes: 3}).Settings()
		settings = settings[:len(settings)-1] // The last chooses the question.
		offered := slices.DeleteFunc(stepper.Designs(lab()), func(d stepper.Design) bool { return d.Question() != "" && d.ID != design.ID })
		if sizes := settings[len(settings)-1].Choices; len(settings[0].Choices) != len(offered) || len(settings[1].Choices) < len(offered) || len(sizes) != 6 {
			t.Errorf("%s offers %d designs and %d sizes", design.ID, len(settings[0].Choices), len(sizes))
		}
		for _, setting := range settings[2:] {
			for _, choice := range setting.Choices {
				c := openPlayground(t, choice.Command.Playground)
				if mustDo(t, c, atNode(stepper.Write, 0)); outcomes(c) != "answered" {
					t.Errorf("%+v: the write is %s", choice.Command.Playground, outcomes(c))
				}
			}
		}
	}
}

// TestRequestInALesson crashes a node on the first screen, sends requests there and at the end, and replays the trace.
func TestRequestInALesson(t *testing.T) {
	c := openController(t)
	c.ChosenLevel = spec.Messages
	mustDo(t, c, atNode(stepper.Crash, 2), atNode(stepper.Write, 2))
	for _, want := range []string{"stepper.sentence.sends", "stepper.sentence.reaches-down-node", "stepper.sentence.down"} {
		for !c.Scene().Event.Has(want) {
			if c.Tree.Step() == c.Tree.StepCount() {
				t.Fatalf("Next never stops at the caption %s", want)
			}
			mustDo(t, c, stepper.Command{Name: stepper.Next})
		}
	}
	mustDo(t, c, goToEnd)
	past := c.Tree.Rows(1, c.Tree.StepCount())
	mustDo(t, c, atNode(stepper.Read, 1), goToEnd)
	if got := outcomes(c); got != "refused answered" {
		t.Errorf("the outcomes are %q", got)
	}
	if !reflect.DeepEqual(c.Tree.Rows(1, len(past)), past) {
		t.Error("the request has changed earlier steps")
	}
	var saved bytes.Buffer
	if err := c.Tree.Save(t.Context(), c.Tree.Branch(), &saved); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Tree.Lab.Replay(t.Context(), &saved); err != nil {
		t.Error(err)
	}
}

// TestRequestsInTheLibrary checks that every request that a lesson offers comes to an end.
func TestRequestsInTheLibrary(t *testing.T) {
	for _, name := range lab().BuiltinNames() {
		if scenario, _ := lab().LoadBuiltin(name); scenario.Conclusion == "" || len(scenario.Runs[0].Applications) > 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			c := stepper.NewController(t.Context(), stepper.Config{})
			c.OpenTree(openUnchecked(t, name, 0))
			for _, entry := range c.Tree.RequestMenu() {
				if mustDo(t, c, entry.Command, goToEnd); outcomes(c) == "" || strings.Contains(outcomes(c), "pending") {
					t.Errorf("after %+v, the outcomes are %q", entry.Command, outcomes(c))
				}
			}
		})
	}
}
