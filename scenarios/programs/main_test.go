package programs

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/external"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }

// newTestLab returns a lab that takes program for whatever a scenario names.
func newTestLab(t *testing.T, program external.Program) *scenarios.Lab {
	t.Helper()
	lab, err := scenarios.New(builtin.Kit(), Kit(func(string) (external.Program, error) { return program, nil }))
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

func workloadVerdict(t *testing.T, result *runner.Result) verdict.Verdict {
	t.Helper()
	for _, v := range result.Verdicts {
		if v.Property == "workload" {
			return v
		}
	}
	t.Fatalf("no verdict on the workload in %+v", result.Verdicts)
	return verdict.Verdict{}
}
