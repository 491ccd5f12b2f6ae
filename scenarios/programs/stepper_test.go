package programs

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// countingProgram is an external program that answers each request with the number of inputs it has
// had, and sends n1 a copy.
type countingProgram struct{ heard int }

func (*countingProgram) Start(external.Machine) external.Process { return &countingProgram{} }
func (*countingProgram) Stop()                                   {}

func (p *countingProgram) Step(in external.Input) (out external.Output) {
	var m struct {
		Src, Dest string
		Body      map[string]any
	}
	if p.heard++; json.Unmarshal([]byte(in.Stdin), &m) != nil || m.Src[0] != 'c' {
		return out
	}
	const line = `{"src":%q,"dest":%q,"body":{"type":"%s_ok","in_reply_to":%v,"id":"%[1]s %[5]d"}}` + "\n"
	for _, to := range []string{m.Src, "n1"} {
		out.Stdout += fmt.Sprintf(line, m.Dest, to, m.Body["type"], m.Body["msg_id"], p.heard)
	}
	return out
}

func withCountingProgram(t *testing.T, workload string) (*scenarios.Lab, *spec.Scenario) {
	b := newTestLab(t, &countingProgram{})
	scenario, err := b.Parse("teller", strings.NewReader("{name: teller, protocol: {program: teller, workload: "+workload+
		", settle: 1s}, until: 8s, swarm: {faults: [partition, crash, pause, links, clock]}}"))
	if err != nil {
		t.Fatal(err)
	}
	return b, scenario
}

// A branch starts from copies of nodes whose processes have moved on, so the programs must be run
// again.
func TestForeignNodesStepBackAndBranch(t *testing.T) {
	b, scenario := withCountingProgram(t, "unique-ids")
	tree, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: b, Scenario: scenario, Seed: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	planned := tree.Branch()
	tree.GoToStep(tree.StepCount())
	end := tree.Hash()
	tree.GoToStep(300)
	_, crash, _ := tree.Translate(stepper.Command{Name: stepper.Crash, Node: 2})
	branch, err := tree.NewBranch(tree.Position(), crash[0]).Execute(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	tree.Enter(branch)
	if err := branch.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	history := branch.Result().History
	for i := len(history) - 1; i >= 0; i -= 7 {
		tree.GoTo(stepper.Position{Branch: branch, Step: int(branch.Result().OperationSteps[i].Return)})
		if history[i].Out.Present && fmt.Sprint(tree.LastStep().Client.Result) != fmt.Sprint(guest.Answer{Request: history[i].In.Text, Body: history[i].Out.Text}) {
			t.Fatalf("step %d shows %v, but the run had %v", tree.Step(), tree.LastStep().Client.Result, history[i].Out)
		}
	}
	if tree.GoTo(stepper.Position{Branch: planned, Step: planned.Len()}); tree.Hash() != end {
		t.Error("the run as planned ends differently after a branch")
	}
}

// The workload that a seed draws is written into the trace, and must replay as the same run.
func TestDrawnWorkloadsReplay(t *testing.T) {
	for seed, workload := range workloads.Names() {
		b, scenario := withCountingProgram(t, workload)
		var trace bytes.Buffer
		drawn := runner.SingleRun(scenario, b.Swarm(scenario.Runs[0], uint64(seed)))
		report, err := b.Run(context.Background(), drawn, runner.Options{Seed: uint64(seed), Trace: &trace})
		if err == nil {
			_, err = b.Replay(context.Background(), &trace)
		}
		if err != nil {
			t.Fatalf("%s: %v", workload, err)
		}
		if report.Passed() && workload != "unique-ids" {
			t.Errorf("%s: a program that answers nonsense passes", workload)
		}
	}
}
