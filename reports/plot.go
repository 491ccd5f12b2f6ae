package reports

import (
	"cmp"
	"maps"
	"regexp"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/reports/internal/charts"
)

// Plot is one plot of a report.
type Plot struct {
	Title, Note string
	File        string // its name beside the report
	SVG         []byte
}

// Panel sizes in points: for one of many, and for a single panel.
const (
	smallWidth, smallHeight = 270, 165
	largeWidth, largeHeight = 640, 330
	smallColumns            = 3
	lineHeight              = 16 // in a panel with a line for each row
)

// svgText matches the labels of a plot, which are translated after it is drawn.
var svgText = regexp.MustCompile(`>[^<]*</text>`)

// Plots draws the plots of what was collected.
func (c *Measurements) Plots(r *Report) (plots []Plot) {
	add := func(file, title string, panels []charts.Panel, note string) {
		if len(panels) > 0 {
			plots = append(plots, Plot{Title: title, Note: note, File: file, SVG: r.draw(panels)})
		}
	}
	add("availability.svg", "Availability over time", c.overTime(charts.Panel{Y: "answered, %", Low: -4, High: 104}, answered),
		"Share of operations answered within the deadline, by the second of their intended start, all seeds together; phase "+c.shown()+". The band marks the fault. Solid: the majority side; dashed: the other.")
	add("latency.svg", "Latency of each operation", c.overTime(charts.Panel{Y: "ms", LogY: true}, latencies),
		"One run (the first seed), phase "+c.shown()+": each operation at its intended start. ● answered, ✕ failed (certainly not done), ▲ unknown. The scale is logarithmic.")
	add("tradeoff.svg", "Latency against consistency", r.tradeoff(),
		"Each row by the median latency of its writes before any fault, and the strongest model of single operations without a violation in any run, in the order of the ladder of verdicts. Further left is faster, further up stronger.")
	add("staleness.svg", "How old answers are", c.staleness(),
		"Share of reads that were at most this stale, phase "+c.shown()+", all seeds. Rows not shown had no stale reads. A curve that begins at 0.8 means that 80 % of reads were fresh.")
	add("visibility.svg", "When a write becomes visible", r.visibility(c.shown()),
		"Probability that a read which starts this long after a write's acknowledgement sees it or something newer (t-visibility), phase "+c.shown()+", all seeds.")
	add("convergence.svg", "How far copies diverge", c.overTime(charts.Panel{Y: "values − 1", Low: -0.1, High: 4.1}, divergence),
		"Number of different values of a key among its copies, minus one, for the key with the most; one run (the first seed), phase "+c.shown()+".")
	add("cost.svg", "Messages per operation", r.messages(),
		"Messages between nodes per answered operation, without faults (median of the seeds), including batching but not upkeep. ● read, ✕ write or transfer.")
	return plots
}

// draw returns panels as SVG, in the language of the report.
func (r *Report) draw(panels []charts.Panel) []byte {
	width, height := float64(largeWidth), float64(largeHeight)
	if len(panels) > 1 {
		width, height = smallWidth, smallHeight
	} else if names := panels[0].Names; names != nil {
		height = float64(lineHeight * (len(names) + 3))
	}
	return charts.Draw(panels, smallColumns, width, height)
}

// shown is the phase that is plotted: the partition, or the first.
func (c *Measurements) shown() string {
	if slices.Contains(c.rows[0].Phases, PhasePartition) {
		return PhasePartition
	}
	return c.rows[0].Phases[0]
}

// of returns the samples of a row in the phase that is shown.
func (c *Measurements) of(row int) []sample {
	return c.rows[row].samples[max(0, slices.Index(c.rows[row].Phases, c.shown()))]
}

// overTime draws a panel for each row, with the faults of its first run as bands. The panel of a
// row without series is left out.
func (c *Measurements) overTime(panel charts.Panel, series func([]sample) []charts.Series) (panels []charts.Panel) {
	for i, row := range c.rows {
		panel.Title, panel.X, panel.Series, panel.Bands = row.Title, "s", series(c.of(i)), nil
		for _, f := range c.of(i)[0].faults {
			panel.Bands = append(panel.Bands, charts.Band{From: f.From.Seconds(), To: f.To.Seconds()})
		}
		if panel.Series != nil {
			panels = append(panels, panel)
		}
	}
	return panels
}

// sideStyles are the styles of the sides, from 1; those that a scenario names have the third.
var sideStyles = map[string]int{SideMajority: 1, SideOthers: 1, SideAll: 1, SideMinority: 2, SideStruck: 2}

// answered is the availability of each side, second by second, in all runs together.
func answered(samples []sample) []charts.Series {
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
		series := charts.Series{Name: side, Style: cmp.Or(sideStyles[side], 3) - 1}
		for second, share := range sums[side] {
			if ratio, ok := share.Ratio(); ok {
				series.Points = append(series.Points, charts.Point{X: float64(second) + 0.5, Y: 100 * ratio})
			}
		}
		all = append(all, series)
	}
	return all
}

// latencies is every operation of the first run, by its outcome.
func latencies(samples []sample) (all []charts.Series) {
	for style, outcome := range []history.Outcome{history.OK, history.Fail, history.Info} {
		series := charts.Series{Style: style, Dots: true}
		for _, op := range samples[0].ops {
			if op.Started && op.Return != history.Never && op.Outcome == outcome {
				series.Points = append(series.Points, charts.Point{X: float64(op.Intended) / 1e9, Y: max(millis(op.Return-op.Intended), 0.05)})
			}
		}
		all = append(all, series)
	}
	return all
}

// divergence is how far apart the copies of the first run are; nil if there are no copies.
func divergence(samples []sample) []charts.Series {
	if samples[0].diverged == nil {
		return nil
	}
	points := []charts.Point{{}}
	for _, l := range samples[0].levels {
		points = append(points, charts.Point{X: float64(l.At) / 1e9, Y: float64(l.Extra)})
	}
	return []charts.Series{{Step: true, Points: append(points, charts.Point{X: float64(samples[0].end) / 1e9, Y: points[len(points)-1].Y})}}
}

// tradeoff draws latency against consistency: a line for each row, in the order of the ladder of
// verdicts, so that no label can cover another.
func (r *Report) tradeoff() []charts.Panel {
	rows := slices.DeleteFunc(slices.Clone(r.Rows), func(row RowReport) bool { return row.Normal[history.Write].P50 == nil })
	if len(rows) == 0 {
		return nil
	}
	slices.SortStableFunc(rows, func(a, b RowReport) int {
		first, _ := a.strongest()
		second, _ := b.strongest()
		return cmp.Or(second-first, cmp.Compare(*b.Normal[history.Write].P50, *a.Normal[history.Write].P50))
	})
	panel := charts.Panel{X: "median latency of writes, ms"}
	for i := range rows {
		level, model := rows[i].strongest()
		if level >= len(Models()) { // isolation levels say nothing about writes
			model = "none of these"
		}
		panel.Names = append(panel.Names, rows[i].ID+" – "+model)
		panel.Series = append(panel.Series, charts.Series{Dots: true, Points: []charts.Point{{X: *rows[i].Normal[history.Write].P50, Y: float64(i)}}})
	}
	return []charts.Panel{panel}
}

// strongest returns the index and the name of the first model that holds for a row. Isolation
// levels come last.
func (r *RowReport) strongest() (int, string) {
	for i, v := range r.Verdicts {
		if v.Verdict == verdict.Holds {
			return i, v.Model
		}
	}
	return len(r.Verdicts), "none of these"
}

// staleness draws the age distribution of the values read.
func (c *Measurements) staleness() []charts.Panel {
	panel := charts.Panel{X: "age of what was read, ms", Y: "share of reads", LogX: true, Low: 0, High: 1.02, Legend: true}
	for i := range c.rows {
		var ages []int64
		reads := 0
		for s := range c.of(i) {
			for _, read := range c.of(i)[s].reads {
				reads++
				if read.K > 0 {
					ages = append(ages, read.Age)
				}
			}
		}
		if len(ages) == 0 {
			continue
		}
		slices.Sort(ages)
		series := charts.Series{Name: c.rows[i].ID, Style: i, Step: true}
		fresh := reads - len(ages)
		series.Points = append(series.Points, charts.Point{X: 1, Y: float64(fresh) / float64(reads)})
		for k, age := range ages {
			if k+1 == len(ages) || ages[k+1] != age {
				series.Points = append(series.Points, charts.Point{X: max(millis(age), 1), Y: float64(fresh+k+1) / float64(reads)})
			}
		}
		panel.Series = append(panel.Series, series)
	}
	return []charts.Panel{panel}
}

// visibility draws t-visibility.
func (r *Report) visibility(phase string) []charts.Panel {
	panel := charts.Panel{X: "ms from the acknowledgement to the read", Y: "share that sees it", LogX: true, Low: 0, High: 1.02, Legend: true}
	for i := range r.Rows {
		p := cmp.Or(r.Rows[i].named(phase), &r.Rows[i].Phases[0])
		series := charts.Series{Name: r.Rows[i].ID, Style: i}
		for _, v := range p.Stale.Visible {
			series.Points = append(series.Points, charts.Point{X: max(v.FromMillis, 1), Y: float64(v.Seen) / float64(v.Reads)})
		}
		panel.Series = append(panel.Series, series)
	}
	return []charts.Panel{panel}
}

// messages draws the messages that an operation costs, a line for each row.
func (r *Report) messages() []charts.Panel {
	panel := charts.Panel{X: "messages"}
	for _, row := range slices.Backward(r.Rows) {
		for _, c := range row.Cost {
			at := charts.Point{X: c.Messages.Median, Y: float64(len(panel.Names))}
			panel.Series = append(panel.Series, charts.Series{Style: slices.Index(costKinds, c.Kind), Dots: true, Points: []charts.Point{at}})
		}
		panel.Names = append(panel.Names, row.ID)
	}
	if panel.Series == nil {
		return nil
	}
	return []charts.Panel{panel}
}
