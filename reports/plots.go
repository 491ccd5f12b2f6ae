package reports

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/checker/measure/cost"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/internal/charts"
)

// plot is one figure of a report.
type plot struct {
	// Title states what the data show, and Caption says how they were measured.
	Title, Caption i18n.Message
	// File is the name of the SVG file in the report's folder.
	File  string
	Chart charts.Chart
}

// drawPlots returns all plots of the report r in its language. It omits those that would show
// nothing.
func (r *Report) drawPlots() (plots []plot) {
	stores, commit := groupByJob(r.Rows)
	overTime := stores
	if len(stores) == 0 {
		overTime = commit
	}
	for _, p := range []*plot{
		r.stalenessPlot(stores),
		r.visibilityPlot(stores),
		r.latencyPlot(overTime),
		r.costPlot(stores),
		r.inDoubtPlot(commit),
	} {
		if p != nil {
			plots = append(plots, *p)
		}
	}
	return plots
}

// axis returns an axis for a plot. Its label is the translated text with the ID
// "report.axis.<name>".
func (r *Report) axis(name string) charts.Axis {
	return charts.Axis{Label: r.translate(i18n.New("report.axis." + name))}
}

// percentAxis returns a chart axis from 0 to 100. Its label is the translatable text with the ID
// "report.axis."+name.
func (r *Report) percentAxis(name string) charts.Axis {
	return charts.Axis{Label: r.axis(name).Label, IsPercent: true}
}

// logAxis returns a logarithmic chart axis. name selects its translated label, as in Report.axis.
func (r *Report) logAxis(name string) charts.Axis {
	return charts.Axis{Label: r.axis(name).Label, IsLog: true}
}

// legend returns translated labels for a chart's legend or columns, one for each name. The label
// for the name "minority" has the translation ID "report.legend.minority".
func (r *Report) legend(names ...string) []string {
	return mapOf(names, func(name string) string { return r.translate(i18n.New("report.legend." + name)) })
}

// rowValue pairs a protocol configuration (a row of the report) with one of its measurements, such
// as its median latency. Plots use these pairs to name the extremes in their titles.
type rowValue struct {
	row   *RowReport
	value float64
}

// compareValues compares the measurements of two protocol configurations, for sorting in ascending
// order.
func compareValues(a, b rowValue) int { return cmp.Compare(a.value, b.value) }

// describeRange returns a phrase that gives the highest and the lowest of the values with the names
// of their rows, such as "9 (Zab), against 4 (Raft)". If both are formatted alike, the phrase is
// that one value. values must not be empty.
func describeRange(values []rowValue, format func(float64) i18n.Message) i18n.Message {
	low, high := slices.MinFunc(values, compareValues), slices.MaxFunc(values, compareValues)
	if format(low.value).Equal(format(high.value)) {
		return format(low.value)
	}
	return i18n.New("report.range", "Low", format(low.value), "LowRow", low.row.Title, "High", format(high.value), "HighRow", high.row.Title)
}

// describeMillis formats a duration that is given in milliseconds, with the unit that suits it.
func describeMillis(millis float64) i18n.Message {
	if millis >= 1000 {
		return i18n.New("report.seconds", "Value", strings.TrimSuffix(formatSeconds(millis), ".0"))
	}
	return i18n.New("report.millis", "Value", formatBriefly(millis))
}

// costPlot returns a bar chart of how many messages a read and a write take in each of the compared
// protocol configurations (rows). It returns nil if a write takes equally many in all of them.
func (r *Report) costPlot(rows []*RowReport) *plot {
	chart := &charts.Bars{X: r.axis("messages"), Parts: r.legend("read", "write"), Columns: []string{"", ""}}
	var writes []rowValue
	for _, row := range rows {
		bars := make([]charts.Bar, 2)
		for _, c := range row.Cost {
			median := c.Messages.Median
			if c.Kind == cost.Read {
				bars[0] = charts.Bar{Lengths: []float64{median}, Text: formatBriefly(median)}
			} else {
				bars[1] = charts.Bar{Lengths: []float64{0, median}, Text: formatBriefly(median)}
				writes = append(writes, rowValue{row, median})
			}
		}
		if len(row.Cost) > 0 {
			chart.Rows = append(chart.Rows, charts.BarRow{Label: r.translate(row.Title), Bars: bars})
		}
	}
	if !slices.ContainsFunc(writes, func(w rowValue) bool { return formatBriefly(w.value) != formatBriefly(writes[0].value) }) {
		return nil
	}
	messages := func(v float64) i18n.Message { return i18n.New("report.messages", "Value", formatBriefly(v)) }
	return &plot{i18n.New("report.plot.cost.title", "Range", describeRange(writes, messages)), i18n.New("report.plot.cost.caption"), "cost.svg", chart}
}

// inDoubtPlot plots how long the participants of each commit protocol were in doubt, in the first phase with a crash and
// in the main one. It returns nil if none ever was.
func (r *Report) inDoubtPlot(rows []*RowReport) *plot {
	chart := &charts.Bars{X: r.axis("in-doubt"), Parts: r.legend("best-run", "worst-run")}
	var worst []rowValue
	for _, row := range rows {
		if row.crashPhase().InDoubt == nil {
			continue
		}
		line := charts.BarRow{Label: r.translate(row.Title)}
		chart.Columns = nil
		for _, shown := range slices.Compact([]*PhaseReport{rows[0].crashPhase(), rows[0].mainPhase()}) {
			p := find(row.Phases, func(p *PhaseReport) bool { return p.Name == shown.Name })
			longest := cmp.Or(p.longestInDoubt(), &Figure{})
			chart.Columns = append(chart.Columns, r.translate(phaseName(p.Name)))
			line.Bars = append(line.Bars, charts.Bar{Lengths: []float64{longest.Min / 1000, (longest.Max - longest.Min) / 1000}, Text: r.translate(longest.describeTime())})
		}
		chart.Rows = append(chart.Rows, line)
		worst = append(worst, rowValue{row, row.crashPhase().InDoubt.WorstMillis})
	}
	if worst == nil {
		return nil
	}
	title := i18n.New("report.plot.in-doubt.title", "Failure", phaseName(rows[0].crashPhase().Name), "Range", describeRange(worst, describeMillis))
	return &plot{title, i18n.New("report.plot.in-doubt.caption"), "in-doubt.svg", chart}
}
