package scenarios_test

import (
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

func TestGivenUp(t *testing.T) {
	judged := func(j verdict.Status) verdict.Verdict {
		return verdict.Verdict{Property: runner.Linearizable, Exercised: 1, Status: j}
	}
	figure := func(side string, kind spec.OperationKind, answered, invoked int) runner.Availability {
		return runner.Availability{SideShare: measure.SideShare{
			Side: side, Kind: history.Kind(kind), Share: measure.Share{Answered: answered, Total: invoked},
		}}
	}
	for _, c := range []struct {
		name   string
		result runner.Result
		want   []string
	}{
		{"all is well", runner.Result{
			Verdicts:     []verdict.Verdict{judged(verdict.Holds)},
			Availability: []runner.Availability{figure("N1", spec.Read, 3, 3)},
		}, []string{"nothing"}},
		{"an old answer", runner.Result{
			Verdicts:     []verdict.Verdict{judged(verdict.Violated)},
			Availability: []runner.Availability{figure("N1", spec.Read, 3, 3)},
		}, []string{"consistency (not linearizable)"}},
		{"no answer on one side", runner.Result{
			Verdicts: []verdict.Verdict{judged(verdict.Holds)},
			Availability: []runner.Availability{
				figure("N1", spec.Read, 3, 3), figure("N2", spec.Read, 0, 1), figure("N2", spec.Write, 2, 2),
			},
		}, []string{"availability: N2 answered 2 of 3"}},
		{"both, and not sure", runner.Result{
			Verdicts:     []verdict.Verdict{judged(verdict.Unknown)},
			Availability: []runner.Availability{figure("N1", spec.CAS, 999, 1000)},
		}, []string{
			"perhaps consistency (not known to be linearizable)", "availability: N1 answered 999 of 1000 (99.9%)",
		}},
		{"half of a transaction was seen", runner.Result{
			Verdicts: []verdict.Verdict{judged(verdict.Holds), {Property: "strict-serializable", Status: verdict.Violated}},
		}, []string{"isolation (not strict-serializable)"}},
		{"locks in doubt", runner.Result{InDoubt: &runner.InDoubt{Branches: 2, LongestSeconds: 2.6}}, []string{"time: locks stay in doubt for up to 2.6 s"}},
		{"a violation of something else", runner.Result{
			Verdicts: []verdict.Verdict{{Property: "prefix", Status: verdict.Violated}},
		}, []string{"guarantees (prefix)"}},
		{"unanswered users do not hide a stuck lock", runner.Result{
			Verdicts:     []verdict.Verdict{{Property: runner.LockAvailable, Status: verdict.Violated}},
			Availability: []runner.Availability{figure("users", spec.Read, 0, 3)},
		}, []string{"the use of the lock, which is never free again (lock-available)", "availability: users got answers to 0 of 3 requests"}},
		{"as many answers as the scenario demands", runner.Result{
			Verdicts:     []verdict.Verdict{{Property: runner.AvailableAs, Subject: "side N1", Status: verdict.Holds}},
			Availability: []runner.Availability{figure("N1", spec.Read, 96, 100)},
		}, []string{"nothing"}},
		{"a long wait", runner.Result{
			Verdicts: []verdict.Verdict{{Property: runner.WaitsAs, Subject: "every side", Status: verdict.Violated, Measured: i18n.Plain("it took 5m (within 5m ± 1s)")}},
		}, []string{"time: it took 5m"}},
	} {
		c.result.Run.Cluster.Nodes = []spec.Node{{ID: 1, Name: "N1"}, {ID: 2, Name: "N2"}}
		if got := c.result.Tradeoffs(0); !slices.Equal(got, c.want) {
			t.Errorf("%s: given up %q, want %q", c.name, got, c.want)
		}
	}
}
