package stepper_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/external"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// teller is a foreign program. It answers each request with how much it has heard so far, and
// tells n1 of it.
type teller struct{ heard int }

func (*teller) Start(uint64) external.Process { return &teller{} }
func (*teller) Stop()                         {}

func (p *teller) Step(in external.Input) (out external.Output) {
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

func withTeller(t *testing.T, workload string) (*scenarios.Lab, *spec.Scenario) {
	plain, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	l := plain.WithPrograms(func(string) (external.Program, error) { return &teller{}, nil })
	scenario, err := l.Parse("teller", strings.NewReader("{name: teller, protocol: {program: teller, workload: "+workload+
		", settle: 1s}, until: 8s, swarm: {faults: [partition, crash, pause, links, clock]}}"))
	if err != nil {
		t.Fatal(err)
	}
	return l, scenario
}

// A branch goes on from copies of nodes that have moved on since, so their programs run again.
func TestForeignNodesStepBackAndBranch(t *testing.T) {
	l, scenario := withTeller(t, "unique-ids")
	result, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: l, Scenario: scenario, Seed: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	planned := result.Branch()
	result.GoToStep(result.StepCount())
	end := result.Hash()
	result.GoToStep(300)
	crash, _ := result.Crash(2)
	branch, err := result.NewBranch(result.Position(), crash).Execute(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	result.Enter(branch)
	judge(t, branch)
	history := branch.Result().History
	for i := len(history) - 1; i >= 0; i -= 7 {
		result.GoTo(stepper.Position{Branch: branch, Step: int(branch.Result().OperationSteps[i].Return)})
		if history[i].Out.Present && fmt.Sprint(result.LastStep().Client.Result) != fmt.Sprint(external.Answer{Asked: history[i].In.Text, Body: history[i].Out.Text}) {
			t.Fatalf("step %d shows %v, but the run had %v", result.Step(), result.LastStep().Client.Result, history[i].Out)
		}
	}
	if result.GoTo(stepper.Position{Branch: planned, Step: planned.Len()}); result.Hash() != end {
		t.Error("the run as planned ends differently after a branch")
	}
}

// What a seed draws is written into the trace, and must read back to the same run.
func TestDrawnWorkloadsReplay(t *testing.T) {
	for seed, workload := range workloads.Names() {
		l, scenario := withTeller(t, workload)
		var trace bytes.Buffer
		report, err := l.Run(context.Background(), l.Drawn(scenario, uint64(seed)), runner.Options{Seed: uint64(seed), Trace: &trace})
		if err == nil {
			_, err = l.Replay(context.Background(), &trace)
		}
		if err != nil {
			t.Fatalf("%s: %v", workload, err)
		}
		if report.Passed() && workload != "unique-ids" {
			t.Errorf("%s: a program that answers nonsense passes", workload)
		}
	}
}
