package reports

import (
	"cmp"
	"maps"
	"regexp"
	"slices"

	"quorumlab/checker/linear"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/reports/charts"
	"quorumlab/scenarios"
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
func (c *Collected) Plots(r *Report) (plots []Plot) {
	for _, p := range []struct {
		file, title, note string
		panels            []charts.Panel
	}{
		{
			"availability.svg", "Availability over time",
			"Share of operations answered within the deadline, by the second of their intended start, all seeds together; phase " + c.shown() + ". The band marks the fault. Solid: the majority side; dashed: the other.",
			c.timelines(),
		},
		{
			"latency.svg", "Latency of each operation",
			"One run (the first seed), phase " + c.shown() + ": each operation at its intended start. ● answered, ✕ failed (certainly not done), ▲ unknown. The scale is logarithmic.",
			c.scatters(),
		},
		{
			"tradeoff.svg", "Latency against consistency",
			"Each row by the median latency of its writes before any fault, and the strongest model of single operations without a violation in any run, in the order of the ladder of verdicts. Further left is faster, further up stronger.",
			r.tradeoff(),
		},
		{
			"staleness.svg", "How old answers are",
			"Share of reads that were at most this stale, phase " + c.shown() + ", all seeds. Rows not shown had no stale reads. A curve that begins at 0.8 means that 80 % of reads were fresh.",
			c.staleness(),
		},
		{
			"visibility.svg", "When a write becomes visible",
			"Probability that a read which starts this long after a write's acknowledgement sees it or something newer (t-visibility), phase " + c.shown() + ", all seeds.",
			r.visibility(c.shown()),
		},
		{
			"convergence.svg", "How far copies diverge",
			"Number of different values of a key among its copies, minus one, for the key with the most; one run (the first seed), phase " + c.shown() + ".",
			c.divergence(),
		},
		{
			"cost.svg", "Messages per operation",
			"Messages between nodes per answered operation, without faults (median of the seeds), including batching but not upkeep. ● read, ✕ write or transfer.",
			r.messages(),
		},
	} {
		if len(p.panels) == 0 {
			continue
		}
		width, height := float64(largeWidth), float64(largeHeight)
		if len(p.panels) > 1 {
			width, height = smallWidth, smallHeight
		}
		if names := p.panels[0].Names; names != nil {
			height = float64(lineHeight * (len(names) + 3))
		}
		svg := svgText.ReplaceAllFunc(charts.Draw(p.panels, smallColumns, width, height), func(text []byte) []byte {
			return []byte(">" + scenarios.Phrases(r.Lang).Say(string(text[1:len(text)-len("</text>")])) + "</text>")
		})
		plots = append(plots, Plot{Title: p.title, Note: p.note, File: p.file, SVG: svg})
	}
	return plots
}

// shown is the phase that is plotted: the partition, or the first.
func (c *Collected) shown() string {
	if slices.Contains(c.rows[0].Phases, PhasePartition) {
		return PhasePartition
	}
	return c.rows[0].Phases[0]
}

// of returns the samples of a row in the phase that is shown.
func (c *Collected) of(row int) []sample {
	return c.rows[row].samples[max(0, slices.Index(c.rows[row].Phases, c.shown()))]
}

// bands returns the faults of the first run of a row, in seconds.
func (c *Collected) bands(row int) []charts.Band {
	var bands []charts.Band
	for _, f := range c.of(row)[0].faults {
		bands = append(bands, charts.Band{From: f.From.Seconds(), To: f.To.Seconds()})
	}
	return bands
}

// Styles of sides and outcomes.
const (
	styleStands = 0
	styleOther  = 1
	styleThird  = 2
)

func styleOfSide(side string) int {
	switch side {
	case SideMinority, SideStruck:
		return styleOther
	case SideMajority, SideOthers, SideAll:
		return styleStands
	}
	return styleThird
}

// timelines draws availability over time, one panel per row.
func (c *Collected) timelines() []charts.Panel {
	var panels []charts.Panel
	for i := range c.rows {
		panel := charts.Panel{Title: c.rows[i].Title, X: "s", Y: "answered, %", Low: -4, High: 104, Bands: c.bands(i)}
		sums := map[string][]measure.Share{}
		for s := range c.of(i) {
			for _, t := range c.of(i)[s].timeline {
				for len(sums[t.Side]) < len(t.Shares) {
					sums[t.Side] = append(sums[t.Side], measure.Share{})
				}
				for second, share := range t.Shares {
					sums[t.Side][second].Add(share)
				}
			}
		}
		for _, side := range slices.Sorted(maps.Keys(sums)) {
			series := charts.Series{Name: side, Style: styleOfSide(side)}
			for second, share := range sums[side] {
				if ratio, ok := share.Ratio(); ok {
					series.Points = append(series.Points, charts.Point{X: float64(second) + 0.5, Y: 100 * ratio})
				}
			}
			panel.Series = append(panel.Series, series)
		}
		panels = append(panels, panel)
	}
	return panels
}

// scatters draws every operation of the first run, one panel per row.
func (c *Collected) scatters() []charts.Panel {
	var panels []charts.Panel
	for i := range c.rows {
		first := &c.of(i)[0]
		panel := charts.Panel{Title: c.rows[i].Title, X: "s", Y: "ms", LogY: true, Bands: c.bands(i)}
		panel.Series = []charts.Series{{Style: styleStands, Dots: true}, {Style: styleOther, Dots: true}, {Style: styleThird, Dots: true}}
		for k := range first.ops {
			op := &first.ops[k]
			if !op.Begun || op.Return == linear.Never {
				continue
			}
			at := charts.Point{X: float64(op.Intended) / 1e9, Y: max(millis(op.Return-op.Intended), 0.05)}
			of := &panel.Series[slices.Index([]linear.Outcome{linear.OK, linear.Fail, linear.Info}, op.Outcome)]
			of.Points = append(of.Points, at)
		}
		panels = append(panels, panel)
	}
	return panels
}

// tradeoff draws latency against consistency: a line for each row, in the order of the ladder of
// verdicts, so that no label can cover another.
func (r *Report) tradeoff() []charts.Panel {
	rows := slices.DeleteFunc(slices.Clone(r.Rows), func(row RowReport) bool { return row.Normal[linear.Write].P50 == nil })
	if len(rows) == 0 {
		return nil
	}
	slices.SortStableFunc(rows, func(a, b RowReport) int {
		first, _ := a.strongest()
		second, _ := b.strongest()
		return cmp.Or(second-first, cmp.Compare(*b.Normal[linear.Write].P50, *a.Normal[linear.Write].P50))
	})
	panel := charts.Panel{X: "median latency of writes, ms"}
	for i := range rows {
		level, model := rows[i].strongest()
		if level >= len(Models()) { // isolation levels say nothing about writes
			model = "none of these"
		}
		panel.Names = append(panel.Names, rows[i].ID+" – "+model)
		panel.Series = append(panel.Series, charts.Series{Dots: true, Points: []charts.Point{{X: *rows[i].Normal[linear.Write].P50, Y: float64(i)}}})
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
func (c *Collected) staleness() []charts.Panel {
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

// divergence draws how far apart copies are over time, one panel per row that has copies.
func (c *Collected) divergence() []charts.Panel {
	var panels []charts.Panel
	for i := range c.rows {
		first := &c.of(i)[0]
		if first.diverged == nil {
			continue
		}
		series := charts.Series{Style: styleStands, Step: true, Points: []charts.Point{{}}}
		for _, l := range first.levels {
			series.Points = append(series.Points, charts.Point{X: float64(l.At) / 1e9, Y: float64(l.Extra)})
		}
		series.Points = append(series.Points, charts.Point{X: float64(first.end) / 1e9, Y: series.Points[len(series.Points)-1].Y})
		panels = append(panels, charts.Panel{
			Title: c.rows[i].Title, X: "s", Y: "values − 1", Low: -0.1, High: 4.1, Bands: c.bands(i), Series: []charts.Series{series},
		})
	}
	return panels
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
