package reports

import (
	"bytes"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/reports/internal/charts"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// plotsOf returns the plots of the full comparison as if only the named
// configurations had been run.
func plotsOf(t *testing.T, ids ...string) []plot {
	full := fullComparison(t)
	m := *full.measurements
	m.rows = slices.DeleteFunc(slices.Clone(m.rows), func(row Row) bool { return !slices.Contains(ids, row.ID) })
	r := m.Summarize("quorumlab report", "")
	return r.drawPlots()
}

// countWords counts the words that a page shows at first outside its tables and findings. Two Chinese characters count as a word.
func countWords(page string) int {
	for _, hidden := range []string{`<head>.*</head>`, `<table[^>]*answer.*?</table>`, `<ul class="findings">.*?</ul>`, `</summary>.*?</details>`, `<[^>]*>`} {
		page = regexp.MustCompile("(?s)"+hidden).ReplaceAllString(page, " ")
	}
	return len(regexp.MustCompile(`\p{Han}{1,2}|[^\s\p{Han}\p{P}]\S*`).FindAllString(html.UnescapeString(page), -1))
}

func checkFirstScreen(t *testing.T, m *Measurements) {
	t.Helper()
	for _, lang := range []string{"en", "zh"} {
		r := m.Summarize("quorumlab report", lang)
		var page strings.Builder
		if err := r.writePage(&page, r.sections(nil)); err != nil {
			t.Fatal(err)
		}
		for screen := range strings.SplitSeq(strings.Replace(page.String(), "</article>\n<article", "\x00<article", 1), "\x00") {
			if words := countWords(screen); words > 120 || words < 40 {
				t.Errorf("%s in %s has %d words outside its tables", r.Inputs.Title, lang, words)
			}
		}
	}
}

func TestFirstScreen(t *testing.T) {
	full := fullComparison(t)
	checkFirstScreen(t, full.measurements)
	r := full.report
	if table := r.Questions[0].Table(); len(table.Rows)+len(r.Questions[1].Table().Rows) != len(r.Rows) || !r.Answer.Has("report.answer.both") {
		t.Fatalf("%d of %d rows, and the answer %s", len(table.Rows), len(r.Rows), r.Answer)
	}
	if blocked, brief := mustFindRow(t, r, "2pc").cell(measureInDoubt), mustFindRow(t, r, "paxos-commit").cell(measureInDoubt); *blocked.Value < 10_000 || *brief.Value > 2000 {
		t.Errorf("two-phase commit is in doubt for %.0f ms, and Paxos Commit for %.0f ms", *blocked.Value, *brief.Value)
	}
	for _, row := range r.Rows {
		for _, strip := range row.mainPhase().Timeline.Strips {
			if row.CAP == capAP && strip.Anomalies == nil || row.CAP == capCP && (strip.Anomalies != nil || strip.Place == sideMinority && strip.Outages == nil) {
				t.Errorf("%s is %s, with %+v", row.ID, row.CAP, strip)
			}
		}
	}
}

// The replay of an AP design has a CP design beside it, and shows the stale read that this one refuses.
func TestReplayShowsTheTradeoff(t *testing.T) {
	files := fullComparison(t).files
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("replay.yaml", bytes.NewReader(files["async-primary-backup/replay.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	played, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: *scenario.Seed})
	if err != nil || len(played.Runs) != 2 || scenario.Runs[0].Beside != scenario.Runs[1].Name {
		t.Fatalf("%d runs: %v", len(played.Runs), err)
	}
	for i, run := range played.Runs {
		isStale := slices.ContainsFunc(measure.Staleness(run.History), func(r measure.ReadStaleness) bool { return r.K > 0 })
		isRefused := slices.ContainsFunc(run.History, func(op history.Operation) bool { return op.Outcome != history.OK })
		if isStale != (i == 0) || isRefused != (i == 1) {
			t.Errorf("%s: stale %t, refused %t", run.Run.Name, isStale, isRefused)
		}
	}
	if !bytes.Contains(files["async-primary-backup/replay.html"], []byte(scenario.Runs[1].Title)) {
		t.Error("the page does not show the other design")
	}
}

func TestPlotsHaveALegendAndAxesWithUnits(t *testing.T) {
	full := fullComparison(t)
	withUnit := regexp.MustCompile(`\S ?[(（].+[)）]$`)
	for _, lang := range []string{"en", "zh"} {
		r := *full.report
		r.Lang = lang
		plots := r.drawPlots()
		if len(plots) != 5 {
			t.Errorf("%d plots", len(plots))
		}
		for _, p := range plots {
			var axes, legend []string
			switch chart := p.Chart.(type) {
			case *charts.Bars:
				axes, legend = []string{chart.X.Label}, chart.Parts[:1]
			case *charts.Lines:
				axes = []string{chart.X.Label, chart.Y.Label}
				for _, panel := range chart.Panels {
					var names []string // Series with different names differ without color; package charts tests that.
					for _, s := range panel.Series {
						if slices.Contains(names, s.Name) {
							t.Errorf("%s: two series are called %s", p.File, s.Name)
						}
						if names = append(names, s.Name); len(s.Points) > 0 {
							legend = append(legend, s.Name)
						}
					}
				}
			}
			svg := string(p.Chart.Draw(""))
			for _, text := range slices.Concat(axes, legend) {
				if text == "" || !strings.Contains(svg, ">"+html.EscapeString(text)+"<") || slices.Contains(axes, text) && !withUnit.MatchString(text) {
					t.Errorf("%s in %s: %q is not drawn, or has no unit", p.File, lang, text)
				}
			}
			if len(legend) == 0 || !strings.ContainsAny(r.translate(p.Title), "0123456789") || strings.Contains(svg, "…") {
				t.Errorf("%s in %s has no legend, no figure in its title, or a text that does not fit", p.File, lang)
			}
		}
	}
}

// Titles follow the data, and a plot that would show nothing is left out.
func TestPlotsFollowTheChoiceOfProtocols(t *testing.T) {
	const anything = "."
	for _, c := range []struct {
		ids  []string
		want map[string]string
	}{
		{[]string{"async-primary-backup", "zab", "2pc"}, map[string]string{
			"visibility": "<report.plot.visibility.title Row=<report.variant.async-primary-backup.title>>",
			"staleness":  anything, "latency": anything, "cost": anything, "in-doubt": anything,
		}},
		{[]string{"raft"}, map[string]string{"latency": anything}},
		{[]string{"2pc", "paxos-commit"}, map[string]string{
			"in-doubt": "<report.range HighRow=<report.variant.2pc.title> LowRow=Paxos.Commit>",
			"latency":  anything,
		}},
	} {
		plots := plotsOf(t, c.ids...)
		for _, p := range plots {
			if want, ok := c.want[strings.TrimSuffix(p.File, ".svg")]; !ok || !rendertest.Says(p.Title, want) {
				t.Errorf("%v: %s has the title %q, want %q", c.ids, p.File, render.English(p.Title), want)
			}
		}
		if len(plots) != len(c.want) {
			t.Errorf("%v: %d plots, want %d", c.ids, len(plots), len(c.want))
		}
	}
}

// A linearizable protocol shows every write at once, and an asynchronous backup a little later.
func TestVisibilityCurves(t *testing.T) {
	r := fullComparison(t).report
	stores, _ := groupByJob(r.Rows)
	for _, row := range stores {
		curve := row.Visibility
		if len(curve) != visibilityPoints || curve[0].Reads < 15*r.Seeds.N {
			t.Fatalf("%s: %+v", row.ID, curve)
		}
		if row.PACELC.Else == "C" && slices.ContainsFunc(curve, func(b VisibilityBucket) bool { return b.Fresh != b.Reads }) {
			t.Errorf("%s: %+v", row.ID, curve)
		}
		if first, last := curve[0], curve[len(curve)-1]; row.ID == "async-primary-backup" && (first.Fresh == first.Reads || last.Fresh != last.Reads) {
			t.Errorf("%s does not rise to 100%%: %+v", row.ID, curve)
		}
	}
	if low, high := confidenceInterval(90, 100); formatNumber(100*low) != "82.6" || formatNumber(100*high) != "94.5" {
		t.Errorf("90 of 100: from %v to %v", low, high)
	}
}
