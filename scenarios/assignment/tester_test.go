package assignment

import (
	"testing"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/programs"
)

func TestPassSaysWhatASilentProgramHasEscaped(t *testing.T) {
	lab, err := scenarios.New(builtin.Kit(), programs.Kit(nil))
	if err != nil {
		t.Fatal(err)
	}
	a, err := Open(KeyValueStore)
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := a.scenario(lab, &a.Stages[0], "node.wasm")
	if err != nil {
		t.Fatal(err)
	}
	if remark := describeUnseen(scenario, &scenarios.SweepReport{}); !remark.IsZero() {
		t.Errorf("a program that has escaped nothing gets the remark %v", remark)
	}
	silent := &scenarios.SweepReport{NeverTested: []string{"serving: log-matching"}, NeverReached: []string{"serving: presumed-leader"}}
	want := i18n.Sentences(i18n.New("assignment.no-reports"), i18n.New("assignment.no-leader"))
	if remark := describeUnseen(scenario, silent); !remark.Equal(want) {
		t.Errorf("a silent program gets the remark %v", remark)
	}
}
