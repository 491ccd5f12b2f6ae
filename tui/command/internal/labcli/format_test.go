package labcli

import (
	"math"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui/command/internal/cli"
)

func TestNumbersInWords(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{cli.GroupDigits(0), "0"},
		{cli.GroupDigits(999), "999"},
		{cli.GroupDigits(1000), "1,000"},
		{cli.GroupDigits(1234567), "1,234,567"},
		{stepper.FormatTime(61*time.Second + 7999999), "61.007s"},
		{cli.Plural(1, "fault"), "1 fault"},
		{cli.Plural(0, "fault"), "0 faults"},
		{cli.Plural(uint64(1000), "walk"), "1,000 walks"},
		{abbreviateNumber(999), "999"},
		{abbreviateNumber(1000), "1.0k"},
		{abbreviateNumber(9_951), "10k"},
		{abbreviateNumber(999_500), "1.0M"},
		{abbreviateNumber(math.MaxUint64), "18446744T"},
		{InsertBeforeExtension("a/b.trace.jsonl", ".shrunk"), "a/b.shrunk.trace.jsonl"},
		{InsertBeforeExtension("b.jsonl", ".x"), "b.x.jsonl"},
		{InsertBeforeExtension("b", ".x"), "b.x"},
	} {
		if test.got != test.want {
			t.Errorf("found %s, want %s", test.got, test.want)
		}
	}
}

// The progress line of a search fits into 80 columns.
func TestExploreProgress(t *testing.T) {
	p := explore.Progress{Generated: 299_995_000, Distinct: 160_000_000, Depth: 153, Frontier: 12_345_678, Bytes: 5_920_000_000}
	want := `^<command.progress.search States=300M Distinct=160M Depth=153 Frontier=12M Rate=397k Bytes=5\.9G Elapsed=12m36s>$`
	if got := render.English(ExploreProgress(p, 756*time.Second)); !rendertest.Says(got, want) || len(got) >= 80 {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestSweepProgress(t *testing.T) {
	p := scenarios.SweepProgress{Done: 10, Total: 30, Failed: 1, Runs: 20}
	expect := func(budget time.Duration, want string) {
		t.Helper()
		if got := render.English(SweepProgress(p, 5*time.Second, budget)); !rendertest.Says(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	}
	expect(0, `^<command.progress.runs Failures=<command.count.failures Count=1> Rate=4.0 Left=10s>$`)
	p.Total = 1 << 40
	expect(0, `<command.progress.runs Left=152709948 h>$`)
	expect(time.Minute, `<command.progress.runs Left=55s>$`)
	p.NeverReached = []string{"raft: message Vote"}
	expect(time.Minute, `<command.progress.not-reached Count=1 Event=message Vote Owner=raft>$`)
}

func TestExitCodeOfReport(t *testing.T) {
	newVerdict := func(j verdict.Status, asExpected bool) verdict.Verdict {
		return verdict.Verdict{Status: j, AsExpected: asExpected}
	}
	for _, test := range []struct {
		name     string
		failure  *sim.Failure
		verdicts []verdict.Verdict
		want     int
	}{
		{"nothing", nil, nil, cli.ExitOK},
		{"expected violation", nil, []verdict.Verdict{newVerdict(verdict.Violated, true)}, cli.ExitOK},
		{"unknown", nil, []verdict.Verdict{newVerdict(verdict.Unknown, false)}, cli.ExitInconclusive},
		{"unexpected and unknown", nil, []verdict.Verdict{newVerdict(verdict.Unknown, false), newVerdict(verdict.Holds, false)}, cli.ExitViolated},
		{"panic", &sim.Failure{Deterministic: true}, []verdict.Verdict{newVerdict(verdict.Violated, false)}, cli.ExitViolated},
		{"not deterministic", &sim.Failure{}, []verdict.Verdict{newVerdict(verdict.Violated, false)}, cli.ExitInternal},
	} {
		report := &runner.Report{Verdicts: test.verdicts, Runs: []runner.Result{{Failure: test.failure}}}
		if got := ExitCodeOf(report); got != test.want {
			t.Errorf("%s: exit code %d, want %d", test.name, got, test.want)
		}
	}
}
