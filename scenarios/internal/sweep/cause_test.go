package sweep

import (
	"reflect"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

func TestAReportHoldsTheLowestSeedsOfEachCause(t *testing.T) {
	total := newReport()
	for seed := uint64(1000); seed > 0; seed-- {
		cause := "common"
		if seed%400 == 0 {
			cause = "rare"
		}
		total.merge(&Report{Failed: []Failure{{Seed: seed, Cause: cause}}, Causes: map[string]int{cause: 1}})
	}
	if want := [][]int{{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}, {10, 11}}; !reflect.DeepEqual(total.GroupByCause(), want) {
		t.Fatalf("the groups are %v, want %v", total.GroupByCause(), want)
	}
	if total.Failed[9].Seed != 10 || total.Failed[10].Seed != 400 || total.FailureCount() != 1000 || total.Causes["rare"] != 2 {
		t.Errorf("counts %v, failures %+v", total.Causes, total.Failed)
	}
}

func TestCauseOf(t *testing.T) {
	stack := []sim.StackFrame{
		{Function: "log.(*Logger).Panicf", File: "/go/log/log.go", Line: 1},
		{Function: "raft.(*raftLog).commitTo", File: "/src/raft/log.go", Line: 42},
	}
	for want, failure := range map[string]*sim.Failure{
		"p: no-failure raft/log.go:42": {Deterministic: true, Stack: stack},
		"p: no-failure message storm":  {Deterministic: true, IsStorm: true},
		"p: no-failure nondeterminism": {},
		"p: no-failure first":          nil,
	} {
		var result runner.Result
		result.Run.Protocol, result.Failure = "p", failure
		v := verdict.Verdict{Property: property.NoFailure, Detail: i18n.Sentences(i18n.Message{ID: "first"}, i18n.Plain("second"))}
		if got := causeOf(&result, v); got != want {
			t.Errorf("the cause is %q, want %q", got, want)
		}
	}
}

func TestPanicsOfAProgramAreGroupedByTheirText(t *testing.T) {
	cause := func(reason string) string {
		return causeOf(&runner.Result{}, verdict.Verdict{Detail: i18n.New("external.halted", "Time", 0, "Node", "n1", "Reason", reason)})
	}
	first, same, other := cause("panic: no entry 7 in {a}"), cause("panic: no entry 0x1f in {b}"), cause("panic: two leaders")
	if first != same || first == other {
		t.Errorf("the causes are %q, %q and %q; want only the first two to be equal", first, same, other)
	}
}
