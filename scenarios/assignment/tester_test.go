package assignment

import (
	"testing"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/programs"
	"quorumlab/scenarios/spec"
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

func TestRestartsInATimelineAreSeen(t *testing.T) {
	for i, action := range []spec.Action{spec.Restart{}, spec.Crash{For: time.Second}, spec.Crash{}} {
		if got, want := restartsNodes(spec.Run{Timeline: []spec.Entry{{Action: action}}}), i < 2; got != want {
			t.Errorf("%#v restarts a node: %v, want %v", action, got, want)
		}
	}
}
