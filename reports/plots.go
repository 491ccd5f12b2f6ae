package reports

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/internal/charts"
)

// plot is one finished figure of a report: its SVG image, file name, title and caption.
type plot struct {
	Title, Caption i18n.Message
	// File is the name of the SVG file in the report's folder.
	File string
	SVG  []byte
}

// These constants give the layout of a report's plots, each of which is one chart (panel) or a grid
// of them. Sizes are in points.
const (
	gridPanelWidth, gridPanelHeight     = 270, 165 // These apply if a plot has several panels.
	singlePanelWidth, singlePanelHeight = 640, 330
	gridColumns                         = 3
	categoryHeight                      = 16 // This is the height of each line in a panel with categories.
)

// drawPlots draws all plots of the report r in its language. It omits the plots for which there is
// no data.
func (m *Measurements) drawPlots(r *Report) (plots []plot) {
	add := func(file string, title, caption i18n.Message, panels []charts.Panel) {
		if len(panels) > 0 {
			plots = append(plots, plot{Title: title, Caption: caption, File: file, SVG: r.drawPanels(panels)})
		}
	}
	phase := phaseName(m.plottedPhase())
	add("availability.svg", i18n.New("report.plot.availability.title"), i18n.New("report.plot.availability.caption", "Phase", phase),
		m.timePanels(r, charts.Panel{YLabel: r.axisLabel("succeeded"), MinY: -4, MaxY: 104}, availabilitySeries))
	add("latency.svg", i18n.New("report.plot.latency.title"), i18n.New("report.plot.latency.caption", "Phase", phase),
		m.timePanels(r, charts.Panel{YLabel: r.axisLabel("latency"), LogY: true}, latencySeries))
	add("tradeoff.svg", i18n.New("report.plot.tradeoff.title"), i18n.New("report.plot.tradeoff.caption"), r.tradeoffPanels())
	add("staleness.svg", i18n.New("report.plot.staleness.title"), i18n.New("report.plot.staleness.caption", "Phase", phase), m.stalenessPanels(r))
	add("visibility.svg", i18n.New("report.plot.visibility.title"), i18n.New("report.plot.visibility.caption", "Phase", phase),
		r.visibilityPanels(m.plottedPhase()))
	add("convergence.svg", i18n.New("report.plot.divergence.title"), i18n.New("report.plot.divergence.caption", "Phase", phase),
		m.timePanels(r, charts.Panel{YLabel: r.axisLabel("divergence"), MinY: -0.1, MaxY: 4.1}, divergenceSeries))
	add("cost.svg", i18n.New("report.plot.cost.title"),
		i18n.New("report.plot.cost.caption"), r.costPanels())
	return plots
}

// axisLabel returns the label of a plot's axis in the report's language. It looks up the
// translatable text whose ID is "report.axis." followed by the given name.
func (r *Report) axisLabel(name string) string { return r.translate(i18n.New("report.axis." + name)) }

// drawPanels draws one or more charts (panels) as a single SVG image. It chooses their size by how
// many there are.
func (r *Report) drawPanels(panels []charts.Panel) []byte {
	width, height := float64(singlePanelWidth), float64(singlePanelHeight)
	if len(panels) > 1 {
		width, height = gridPanelWidth, gridPanelHeight
	} else if categories := panels[0].Categories; categories != nil {
		height = float64(categoryHeight * (len(categories) + 3))
	}
	for i := range panels {
		panels[i].EmptyText = r.translate(i18n.New("report.plot.empty"))
	}
	return charts.Draw(panels, gridColumns, width, height)
}

// plottedPhase returns the name of the simulated situation (the phase) that the report's plots
// show. That is "partition" if the first protocol configuration was simulated with one, and
// otherwise that configuration's first phase.
func (m *Measurements) plottedPhase() string {
	if slices.Contains(m.rows[0].Phases, phasePartition) {
		return phasePartition
	}
	return m.rows[0].Phases[0]
}

// plottedSamples returns the measurements that the plots show for the protocol configuration
// m.rows[rowIndex], one for each seed. The plots show one simulated situation, usually the
// partition. If the configuration lacks that situation, its first one is used.
func (m *Measurements) plottedSamples(rowIndex int) []sample {
	return m.rows[rowIndex].samples[max(0, slices.Index(m.rows[rowIndex].Phases, m.plottedPhase()))]
}

// timePanels returns one chart for each of the protocol configurations that the report compares.
// Time is on the horizontal axis, and the periods with faults, taken from the first simulated run,
// are shaded. The argument `panel` is the template for all charts. seriesOf turns a configuration's
// measurements into the chart's data; if it returns nil, that chart is omitted.
func (m *Measurements) timePanels(r *Report, panel charts.Panel, seriesOf func([]sample) []charts.Series) (panels []charts.Panel) {
	for i, row := range m.rows {
		samples := m.plottedSamples(i)
		panel.Title, panel.XLabel, panel.Series, panel.Bands = r.translate(row.Title), r.axisLabel("time"), seriesOf(samples), nil
		for _, f := range samples[0].faults {
			panel.Bands = append(panel.Bands, charts.Band{From: f.From.Seconds(), To: f.To.Seconds()})
		}
		if panel.Series != nil {
			panels = append(panels, panel)
		}
	}
	return panels
}

// sideStyles gives the line style in plots for each predefined group of clients, such as the
// majority side of a partition. It is solid where service is expected to continue, and dashed
// elsewhere.
var sideStyles = map[string]int{sideMajority: 0, sideOtherNodes: 0, sideAll: 0, sideMinority: 1, sideFaultyNode: 1}

// customSideStyle is the number of the line style with which plots show a group of clients that a
// scenario has named itself, as opposed to a standard group such as the majority side of a
// partition.
const customSideStyle = 2

// availabilitySeries returns a plot line for each group of clients, such as the majority side of a
// partition. It shows the percentage of successful operations in each second, over all runs. Each
// sample holds the measurements of one run.
func availabilitySeries(samples []sample) []charts.Series {
	sums, all := map[string][]measure.Share{}, []charts.Series{}
	for i := range samples {
		for _, t := range samples[i].timeline {
			for second, share := range t.Shares {
				if second == len(sums[t.Side]) {
					sums[t.Side] = append(sums[t.Side], measure.Share{})
				}
				sums[t.Side][second].Add(share)
			}
		}
	}
	for _, side := range slices.Sorted(maps.Keys(sums)) {
		series := charts.Series{Style: customSideStyle}
		if style, ok := sideStyles[side]; ok {
			series.Style = style
		}
		for second, share := range sums[side] {
			if ratio, ok := share.Ratio(); ok {
				series.Points = append(series.Points, charts.Point{X: float64(second) + 0.5, Y: 100 * ratio})
			}
		}
		all = append(all, series)
	}
	return all
}

// latencySeries returns the points for a plot of each completed operation's latency over time. Each
// sample holds the measurements of one run, and only the first is used. Successful, failed and
// indeterminate operations each form a series.
func latencySeries(samples []sample) (all []charts.Series) {
	for style, outcome := range []history.Outcome{history.OK, history.Fail, history.Info} {
		series := charts.Series{Style: style, IsScatter: true}
		for _, op := range samples[0].ops {
			if op.Started && op.Return != history.Never && op.Outcome == outcome {
				series.Points = append(series.Points, charts.Point{X: float64(op.Intended) / 1e9, Y: max(toMillis(op.Return-op.Intended), 0.05)})
			}
		}
		all = append(all, series)
	}
	return all
}

// divergenceSeries returns a plot line of how many conflicting values the replicas of a key held
// over time. Each sample holds the measurements of one run, and only the first is used. It returns
// nil if keys are not replicated.
func divergenceSeries(samples []sample) []charts.Series {
	if samples[0].maxDivergence == nil {
		return nil
	}
	points := []charts.Point{{}}
	for _, level := range samples[0].divergence {
		points = append(points, charts.Point{X: float64(level.At) / 1e9, Y: float64(level.Extra)})
	}
	points = append(points, charts.Point{X: float64(samples[0].end) / 1e9, Y: points[len(points)-1].Y})
	return []charts.Series{{IsStepped: true, Points: points}}
}

// tradeoffPanels returns a chart of each protocol configuration's write latency against the
// strongest consistency model that it satisfied, or nil if none has writes. Each configuration gets
// its own row in the chart, so that labels cannot overlap.
func (r *Report) tradeoffPanels() []charts.Panel {
	writeLatency := func(row RowReport) *float64 { return row.BaselineLatency[history.Write].P50 }
	rows := slices.DeleteFunc(slices.Clone(r.Rows), func(row RowReport) bool { return writeLatency(row) == nil })
	if len(rows) == 0 {
		return nil
	}
	slices.SortStableFunc(rows, func(a, b RowReport) int {
		rankA, _ := a.strongestModel()
		rankB, _ := b.strongestModel()
		return cmp.Or(rankB-rankA, cmp.Compare(*writeLatency(b), *writeLatency(a)))
	})
	panel := charts.Panel{XLabel: r.axisLabel("write-latency")}
	for i, row := range rows {
		rank, model := row.strongestModel()
		if rank < len(row.Verdicts) && isIsolationLevel(row.Verdicts[rank].Model) { // Isolation levels say nothing about single writes.
			model = i18n.New("report.none")
		}
		panel.Categories = append(panel.Categories, row.ID+" – "+r.translate(model))
		panel.Series = append(panel.Series, charts.Series{IsScatter: true, Points: []charts.Point{{X: *writeLatency(row), Y: float64(i)}}})
	}
	return []charts.Panel{panel}
}

// stalenessPanels returns a chart with the cumulative distribution of the age of stale reads. It
// has a line for each compared protocol configuration that had such reads.
func (m *Measurements) stalenessPanels(r *Report) []charts.Panel {
	panel := charts.Panel{XLabel: r.axisLabel("age"), YLabel: r.axisLabel("share-of-reads"), LogX: true, MaxY: 1.02, HasLegend: true}
	for i := range m.rows {
		var ages []int64
		reads := 0
		for _, s := range m.plottedSamples(i) {
			reads += len(s.reads)
			for _, read := range s.reads {
				if read.K > 0 {
					ages = append(ages, read.Age)
				}
			}
		}
		if len(ages) == 0 {
			continue
		}
		slices.Sort(ages)
		fresh := reads - len(ages)
		series := charts.Series{Name: m.rows[i].ID, Style: i, IsStepped: true, Points: []charts.Point{{X: 1, Y: float64(fresh) / float64(reads)}}}
		for k, age := range ages {
			if k+1 == len(ages) || ages[k+1] != age {
				series.Points = append(series.Points, charts.Point{X: max(toMillis(age), 1), Y: float64(fresh+k+1) / float64(reads)})
			}
		}
		panel.Series = append(panel.Series, series)
	}
	return []charts.Panel{panel}
}

// visibilityPanels returns a chart of each protocol configuration's t-visibility: the probability
// that a read sees a write, by the time since the write was acknowledged. phase names the simulated
// situation to plot, such as "partition".
func (r *Report) visibilityPanels(phase string) []charts.Panel {
	panel := charts.Panel{XLabel: r.axisLabel("since-acknowledgement"), YLabel: r.axisLabel("share-fresh"), LogX: true, MaxY: 1.02, HasLegend: true}
	for i := range r.Rows {
		p := cmp.Or(r.Rows[i].findPhase(phase), &r.Rows[i].Phases[0])
		series := charts.Series{Name: r.Rows[i].ID, Style: i}
		for _, b := range p.Staleness.Visibility {
			series.Points = append(series.Points, charts.Point{X: max(b.FromMillis, 1), Y: float64(b.Fresh) / float64(b.Reads)})
		}
		panel.Series = append(panel.Series, series)
	}
	return []charts.Panel{panel}
}

// costPanels returns a chart of the messages per read and per write of each compared protocol
// configuration, or nil if no messages were counted.
func (r *Report) costPanels() []charts.Panel {
	panel := charts.Panel{XLabel: r.axisLabel("messages")}
	for _, row := range slices.Backward(r.Rows) {
		for _, c := range row.Cost {
			point := charts.Point{X: c.Messages.Median, Y: float64(len(panel.Categories))}
			panel.Series = append(panel.Series, charts.Series{Style: slices.Index(costKinds, c.Kind), IsScatter: true, Points: []charts.Point{point}})
		}
		panel.Categories = append(panel.Categories, row.ID)
	}
	if panel.Series == nil {
		return nil
	}
	return []charts.Panel{panel}
}
