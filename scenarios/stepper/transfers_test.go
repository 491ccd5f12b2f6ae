package stepper_test

import (
	"reflect"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

func aim(number int) stepper.Command {
	return stepper.Command{Name: stepper.AimFailure, Number: number}
}

func transfersOf(designs ...string) stepper.Playground {
	p := stepper.TransfersPlayground()
	p.Protocol, p.Versus = designs[0], append(designs, "")[1]
	return p
}

// Each failure comes after the repair of the one before it, and so does what it would do alone.
func TestFailuresAtEachStep(t *testing.T) {
	for design, want := range map[string]string{
		"2pc":          "blocked blocked done done blocked blocked",
		"3pc":          "done done done done split done",
		"3pc-quorum":   "done done done done blocked blocked",
		"paxos-commit": "done done done done blocked blocked",
		"tcc":          "reserved reserved done done half half",
		"saga":         "half done done undone undone done",
		"outbox":       "done done done half half half",
	} {
		var alone []string
		c := openPlayground(t, transfersOf(design))
		for number := 1; number <= 6; number++ {
			fresh := openPlayground(t, transfersOf(design))
			mustDo(t, fresh, aim(number))
			mustDo(t, c, aim(number))
			alone = append(alone, strings.TrimPrefix(fresh.Tree.Verdict().Text.ID, "playground.verdict.transfer."))
			if got, first := c.Values().Explanation, fresh.Values().Explanation; !got.Equal(first) {
				t.Errorf("%s, failure %d: %q, but alone %q", design, number, render.English(got), render.English(first))
			}
		}
		if got := strings.Join(alone, " "); got != want {
			t.Errorf("%s: %s, want %s", design, got, want)
		}
	}
}

// Whatever the user does, the sum under a picture is that of its boxes, and the saved experiment opens with the same histories.
func TestTransfersShowTheirMoneyAndCanBeSaved(t *testing.T) {
	designs := rapid.SampledFrom([]string{"2pc", "3pc", "3pc-quorum", "paxos-commit", "tcc", "saga", "outbox"})
	commands := []stepper.Command{{Name: stepper.Repair}, {Name: stepper.Undo}, aim(1), aim(2), aim(3), aim(4), aim(5), aim(6)}
	for node := range protocols.NodeID(3) {
		commands = append(commands, atNode(stepper.Transfer, node+1), atNode(stepper.Read, node+1), atNode(stepper.Crash, node+1), atNode(stepper.Isolate, node+1))
	}
	rapid.Check(t, func(rt *rapid.T) {
		p := transfersOf(designs.Draw(rt, "left"), designs.Draw(rt, "right"))
		c := openPlayground(t, p)
		for _, command := range rapid.SliceOfN(rapid.SampledFrom(commands), 1, 5).Draw(rt, "commands") {
			if stepper.RunTasks(c.Do(command)); c.Err != nil {
				rt.Fatalf("%+v: %v", command, c.Err)
			}
			for _, cluster := range c.Values().Clusters {
				if sum, isWhole := sumOfBoxes(cluster); isWhole && cluster.Money.Args[0].Number != sum {
					rt.Fatalf("the boxes hold %d, above %q", sum, render.English(cluster.Money))
				}
			}
		}
		file, _ := c.Tree.Experiment()
		scenario, err := lab().Parse("experiment", strings.NewReader(file))
		if err != nil {
			rt.Fatal(err)
		}
		reopened := stepper.OpenExperiment(lab(), scenario, 1)
		if reopened == nil || reopened.Playground() != p {
			rt.Fatalf("this file does not open as its playground:\n%s", file)
		}
		for _, source := range []*stepper.Source{{Lab: lab(), Scenario: scenario, Seed: 1}, reopened} {
			saved, err := stepper.NewCheckedTree(t.Context(), source, 0)
			if err != nil || !reflect.DeepEqual(saved.Branch().Result().History, c.Tree.Branch().Result().History) {
				rt.Fatalf("%v: this file has another history:\n%s", err, file)
			}
		}
	})
}

// sumOfBoxes adds the balances that a cluster shows. isWhole is false if a node shows none.
func sumOfBoxes(c stepper.Cluster) (sum int64, isWhole bool) {
	for _, side := range c.Sides {
		for _, node := range side.Nodes {
			if node.Lines == nil {
				return 0, false
			}
			_, text, _ := strings.Cut(render.English(node.Lines[0]), "=")
			balance, _ := strconv.ParseInt(text, 10, 64)
			sum += balance
		}
	}
	return sum, true
}

func TestNameOfADesignSaysItsVariant(t *testing.T) {
	for _, p := range []stepper.Playground{transfersOf("3pc"), transfersOf("3pc-quorum"), transfersOf("threepc")} {
		for _, p.Settings = range []string{"", "termination=e3pc"} {
			if title := render.English(openPlayground(t, p).Values().Clusters[0].Title); title == "Three-phase commit" || title == "threepc" {
				t.Errorf("%+v is called %s", p, title)
			}
		}
	}
}

// Transfers without an answer, whose outcome the run knows, must not hide that a balance lacks an acknowledged one.
func TestBalanceIsStaleAfterManyFailures(t *testing.T) {
	c := openPlayground(t, transfersOf("tcc", "outbox"))
	mustDo(t, c, aim(1), aim(2), aim(3), aim(4), aim(5), aim(6), atNode(stepper.Read, 3))
	if actions := c.Values().Actions; actions[len(actions)-1].Answers[0].Outcome != stepper.Stale || actions[len(actions)-1].Answers[1].Outcome != stepper.Stale {
		t.Errorf("the outcomes are %s", outcomes(c))
	}
	mustDo(t, c, atNode(stepper.Transfer, 3), stepper.Command{Name: stepper.Repair})
	for _, cluster := range c.Values().Clusters {
		if !cluster.Verdict.Text.Has("playground.verdict.transfer.was-half") {
			t.Errorf("in the end: %s", render.English(cluster.Verdict.Text))
		}
	}
}
