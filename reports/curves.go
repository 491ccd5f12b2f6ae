package reports

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/internal/charts"
)

// timePanel returns one panel of a plot over time, with the given chart lines (series). The panel's
// title is the name of the protocol configuration that row describes. The periods in which the
// given run had a fault are shaded.
func (r *Report) timePanel(row *RowReport, run *sample, series []charts.Series) charts.Panel {
	panel := charts.Panel{Title: r.translate(row.Title), Series: series}
	for _, f := range run.faults {
		panel.Bands = append(panel.Bands, charts.Band{From: f.From.Seconds(), To: f.To.Seconds()})
	}
	return panel
}

const (
	// plottedOperationsMin is the least number of operations in which a plot can show a pattern.
	plottedOperationsMin = 20
	// plottedMillisMin is the shortest duration on a logarithmic axis, which cannot show zero.
	plottedMillisMin = 0.1
)

// latencyPlot returns a scatter plot of each operation's latency and outcome over time. It has a
// panel for each protocol configuration in rows, which shows that configuration's first run. It
// returns nil if there are only a few operations, or if they have no timestamps.
func (r *Report) latencyPlot(rows []*RowReport) *plot {
	chart := &charts.Lines{X: r.axis("time"), Y: r.logAxis("latency"), BandName: r.legend("fault")[0]}
	var slowest []rowValue
	operationsMax := 0
	for _, row := range rows {
		run := &row.mainPhase().samples[0]
		var all []charts.Series
		var latencies []float64
		for i, outcome := range []history.Outcome{history.OK, history.Fail, history.Info} {
			series := charts.Series{Name: r.legend("ok", "fail", "info")[i], IsScatter: true}
			for _, op := range run.ops {
				if op.Started && op.Return != history.Never && op.Outcome == outcome && op.Error != protocols.Unsupported {
					latency := toMillis(op.Return - op.Invoke)
					series.Points = append(series.Points, charts.Point{X: float64(op.Invoke) / 1e9, Y: max(latency, plottedMillisMin)})
					latencies = append(latencies, latency)
				}
			}
			all = append(all, series)
		}
		if latencies != nil {
			chart.Panels, slowest = append(chart.Panels, r.timePanel(row, run, all)), append(slowest, rowValue{row, slices.Max(latencies)})
			operationsMax = max(operationsMax, len(latencies))
		}
	}
	if operationsMax < plottedOperationsMin {
		return nil
	}
	title := i18n.New("report.plot.latency.title", "Range", describeRange(slowest, describeMillis))
	return &plot{title, i18n.New("report.plot.latency.caption"), "latency.svg", chart}
}

// stalenessPlot returns the plot of the cumulative distribution of how out of date the stale reads
// were. It has a line for each protocol configuration in rows that had stale reads. It returns nil
// if there are too few for a distribution.
func (r *Report) stalenessPlot(rows []*RowReport) *plot {
	var panel charts.Panel
	var oldest []rowValue
	readsMax := 0
	for _, row := range rows {
		ages := staleAges(row.mainPhase().samples)
		if len(ages) == 0 {
			continue
		}
		series := charts.Series{Name: r.translate(row.Title)}
		for percent := range 101 {
			age, _ := measure.Percentile(ages, 10*percent)
			series.Points = append(series.Points, charts.Point{X: float64(age) / 1e9, Y: float64(percent)})
		}
		panel.Series, oldest = append(panel.Series, series), append(oldest, rowValue{row, toMillis(slices.Max(ages))})
		readsMax = max(readsMax, len(ages))
	}
	if readsMax < plottedOperationsMin {
		return nil
	}
	chart := &charts.Lines{X: r.axis("age"), Y: r.percentAxis("stale-reads"), Panels: []charts.Panel{panel}}
	caption := i18n.New("report.plot.staleness.caption")
	return &plot{i18n.New("report.plot.staleness.title", "Range", describeRange(oldest, describeMillis)), caption, "staleness.svg", chart}
}

// visibilityPlot plots the probability that a read sees a write, against the time since the write
// was acknowledged. Each protocol configuration in rows gets a line, but those without any stale
// read share one. It returns nil if no configuration had a stale read.
func (r *Report) visibilityPlot(rows []*RowReport) *plot {
	var panel charts.Panel
	var misses []rowValue
	var flawless []*RowReport
	for _, row := range rows {
		if len(row.Visibility) == 0 {
			continue
		}
		if !slices.ContainsFunc(row.Visibility, func(b VisibilityBucket) bool { return b.Fresh < b.Reads }) {
			flawless = append(flawless, row)
			continue
		}
		panel.Series = append(panel.Series, visibilitySeries(r.translate(row.Title), row.Visibility))
		if first := row.Visibility[0]; first.Fresh < first.Reads {
			misses = append(misses, rowValue{row, 1 - float64(first.Fresh)/float64(first.Reads)})
		}
	}
	if panel.Series == nil {
		return nil
	}
	if flawless != nil {
		name := flawless[0].Title
		if len(flawless) > 1 {
			name = i18n.New("report.legend.others", "Count", len(flawless))
		}
		series := visibilitySeries(r.translate(name), flawless[0].Visibility)
		series.ErrorBars = nil
		panel.Series = append(panel.Series, series)
	}
	title := i18n.New("report.plot.visibility.late-misses")
	if misses != nil {
		worst := slices.MaxFunc(misses, compareValues)
		title = i18n.New("report.plot.visibility.title", "Row", worst.row.Title, "Percent", formatWholePercent(worst.value), "Millis", formatNumber(worst.row.Visibility[0].ToMillis))
	}
	chart := &charts.Lines{X: r.axis("since-acknowledgement"), Y: r.percentAxis("fresh"), Panels: []charts.Panel{panel}}
	return &plot{title, i18n.New("report.plot.visibility.caption"), "visibility.svg", chart}
}

// visibilitySeries returns a chart line for the percentage of reads that see a write, against the
// time since the write was acknowledged. Each bucket gives one point, in the middle of its time
// range, with a confidence interval.
func visibilitySeries(name string, buckets []VisibilityBucket) charts.Series {
	series := charts.Series{Name: name}
	for _, b := range buckets {
		x := (b.FromMillis + b.ToMillis) / 2
		low, high := confidenceInterval(b.Fresh, b.Reads)
		series.Points = append(series.Points, charts.Point{X: x, Y: 100 * float64(b.Fresh) / float64(b.Reads)})
		series.ErrorBars = append(series.ErrorBars, charts.ErrorBar{X: x, Low: 100 * low, High: 100 * high})
	}
	return series
}
