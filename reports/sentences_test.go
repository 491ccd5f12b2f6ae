package reports_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols/i18n"
	"quorumlab/reports"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// reportOf returns what a report says of the runs of a scenario, and what `run` says was given up.
func reportOf(t *testing.T, text string) (*reports.Report, [][]string) {
	t.Helper()
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("sentences.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	collected, err := reports.Collect(context.Background(), lab, reports.ScenarioRows(scenario, nil), []uint64{1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var givenUp [][]string
	for i := range scenario.Runs {
		result, err := lab.Execute(context.Background(), scenario, &scenario.Runs[i], runner.Options{Seed: 1, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		givenUp = append(givenUp, strings.Split(render.English(i18n.Clauses(result.Tradeoffs(0)...)), "; "))
	}
	report := collected.Summarize("quorumlab report", "")
	if err := collected.Write(context.Background(), lab, report, files{}.create); err != nil {
		t.Fatal(err)
	}
	return report, givenUp
}

const asked = `
name: asked
title: three clients ask three nodes
protocol: zab
clients: [{name: a, at: n1, timeout: 1s}, {name: b, at: n2, timeout: 1s}, {name: c, at: n3, timeout: 1s}]
workload: {random: {from: 2s, until: 25s, rate: 5/s, keys: 3}}
until: 30s
runs:
`

// What a run gave up is named by its report, too, whatever fault it was, and each side's figures are
// of the time of its fault.
func TestReportNamesWhatARunGaveUp(t *testing.T) {
	const minority, struck = "availability on the minority side of a cut (nothing was answered in time)", "availability on the node with the fault (nothing was answered in time)"
	report, givenUp := reportOf(t, asked+`
  calm: {timeline: []}
  cut: {timeline: [{at: 5s, partition: {isolate: n1}, for: 5s}]}
  cut-and-crash: {timeline: [{at: 5s, partition: {isolate: n1}, for: 5s}, {at: 13s, crash: n2}, {at: 20s, restart: n2}]}
  cut-while-slow: {timeline: [{at: 5s, partition: {isolate: n1}, for: 5s}, {at: 8s, slow: n3, by: 1ms, for: 12s}]}
  crash: {timeline: [{at: 7s, crash: n1}]}
  pause: {timeline: [{at: 5s, pause: n1, for: 5s}]}
`)
	for i, want := range [][]string{{}, {minority}, {minority, struck}, {minority}, {struck}, {struck}} {
		row, sentence := &report.Rows[i], "Gave up "+strings.Join(want, "; ")
		if len(want) == 0 {
			sentence = "Among the properties judged, it gave up none."
		}
		if !strings.HasPrefix(row.Tradeoff, sentence) || slices.Equal(givenUp[i], []string{"nothing"}) != (len(want) == 0) {
			t.Errorf("%s: the report says %q, the run %q; want %q", row.ID, row.Tradeoff, givenUp[i], sentence)
		}
		if cut := strings.HasPrefix(row.ID, "cut"); cut != (row.PACELC.P == "C") {
			t.Errorf("%s is %s: %s", row.ID, row.PACELC.Label, row.PACELC.Why)
		}
	}
}

// What a report does not know it says of what was asked, not of what was struck.
func TestReportTellsWhatNobodyAsked(t *testing.T) {
	report, _ := reportOf(t, strings.Replace(asked, "{name: a, at: n1, timeout: 1s}, ", "", 1)+`
  cut: {timeline: [{at: 5s, partition: {isolate: n1}, for: 5s}]}
  steady-5ms: {timeline: []}
`)
	for i := range report.Rows {
		row := &report.Rows[i]
		if why := row.PACELC.Why; row.PACELC.Label != "P?/E?" || strings.Contains(why, "no partition") || strings.Contains(why, "nothing was run") {
			t.Errorf("%s is %s: %s", row.ID, row.PACELC.Label, why)
		}
	}
}
