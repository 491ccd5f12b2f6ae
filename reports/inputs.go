package reports

import (
	"fmt"
	"html"
	"html/template"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/reports/internal/charts"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Inputs says what a report has assumed. The load and the regions are those of its first design.
type Inputs struct {
	// Title is that of the scenario.
	Title i18n.Message `json:"title"`
	// Assumptions describes the load, the timeouts and the failures.
	Assumptions []i18n.Message `json:"assumptions"`
	// RoundTrips gives the round-trip times.
	RoundTrips i18n.Message `json:"round_trips"`

	run      *spec.Run
	scenario *spec.Scenario
	seeds    int
}

// Describe returns the line that says what was assumed.
func (in *Inputs) Describe() i18n.Message {
	return i18n.New("report.assumed", "Inputs", i18n.Clauses(append(slices.Clone(in.Assumptions), i18n.New("report.input.seeds", "Count", in.seeds))...))
}

func describeDuration(d time.Duration) i18n.Message { return describeMillis(toMillis(int64(d))) }

// roundTime rounds a time to one or two digits, or to whole seconds.
func roundTime(d time.Duration) time.Duration {
	unit := time.Second
	for d < 5*unit && unit > time.Microsecond {
		unit /= 10
	}
	return d.Round(unit)
}

// describeInputs returns the inputs of simulated rows.
func describeInputs(rows []Row, seeds int) *Inputs {
	scenario, run := rows[0].Scenario, rows[0].Phases[0].Run
	in := &Inputs{Title: i18n.First(i18n.Plain(scenario.Title), i18n.Plain(scenario.Name)), run: run, scenario: scenario, seeds: seeds}
	if rows[0].isInComparison() {
		in.Title = i18n.New("report.heading.comparison." + rows[0].question)
	}
	var ticks, timeouts, lengths []time.Duration
	isAnyLasting := false
	for _, row := range rows {
		for _, p := range row.Phases {
			ticks = append(ticks, p.Run.Cluster.Tick)
			for _, c := range p.Run.Clients {
				timeouts = append(timeouts, c.Timeout)
			}
			if s := &p.samples[0]; s.hasHealed() {
				lengths = append(lengths, roundTime(time.Duration(s.during.To-s.during.From)))
			} else if len(s.faults) > 0 {
				isAnyLasting = true
			}
		}
	}
	in.Assumptions = []i18n.Message{
		describeLoad(run), i18n.New("report.input.tick", "Time", describeSpan(ticks)), i18n.New("report.input.timeout", "Time", describeSpan(timeouts)),
	}
	if lengths != nil {
		in.Assumptions = append(in.Assumptions, i18n.New("report.input.failures", "Time", describeSpan(lengths)))
	}
	if isAnyLasting {
		in.Assumptions = append(in.Assumptions, i18n.New("report.input.lasting"))
	}
	trips := []i18n.Message{describeDuration(2 * run.Links.Default.Delay.Typical())}
	if len(run.RoundTrips) > 0 {
		trips = nil
	}
	for _, pair := range slices.Sorted(maps.Keys(run.RoundTrips)) {
		trips = append(trips, i18n.New("report.pair", "First", strings.Replace(pair, "<->", "↔", 1), "Second", describeDuration(run.RoundTrips[pair])))
	}
	in.RoundTrips = i18n.New("report.input.round-trips", "Times", i18n.List(trips...))
	return in
}

// describeSpan returns the range of some durations, or the one value of all.
func describeSpan(times []time.Duration) i18n.Message {
	if len(times) == 0 {
		return noValue
	}
	low, high := describeDuration(slices.Min(times)), describeDuration(slices.Max(times))
	if low.Equal(high) {
		return low
	}
	return i18n.New("report.span", "Low", low, "High", high)
}

// describeLoad gives the rate of a run's random requests, or else the number of its scripted ones.
func describeLoad(run *spec.Run) i18n.Message {
	var rate, writes float64
	for _, g := range run.Random {
		own := float64(len(g.Clients)) / max(g.Interval, 1).Seconds()
		weights := sumOf(g.Mix, func(w spec.Weight) int { return w.Weight })
		for _, w := range g.Mix {
			if w.Kind != spec.Read {
				writes += float64(own * float64(w.Weight) / float64(weights))
			}
		}
		rate += own
	}
	if rate == 0 {
		return i18n.New("report.input.script", "Count", len(run.Script))
	}
	return i18n.New("report.input.load", "Rate", formatBriefly(rate), "Percent", formatWholePercent(writes/rate))
}

// These constants give the layout of the picture of the regions, in pixels.
const (
	mapHeight, boxHeight      = 140, 40
	boxWidthMin, boxGap       = 92, 132
	dotsMax, labelledTripsMax = 6, 6
)

// picture draws the regions with a dot for each node, and the round trips between them. A dot is hollow if its node has no vote.
func (in *Inputs) picture(translate func(i18n.Message) string) template.HTML {
	run, regions := in.run, in.run.Regions
	if regions == nil {
		name := translate(in.RoundTrips)
		regions = spec.Regions{{Name: name, Nodes: runner.NodeNames(run)[:len(run.Servers())]}}
	}
	boxWidth := boxWidthMin
	for _, region := range regions {
		boxWidth = max(boxWidth, charts.TextWidth(region.Name)+8)
	}
	mapWidth := boxWidth + 24
	if len(regions) > 1 {
		mapWidth += boxWidth + boxGap
	}
	center := func(index int) (x, y int) { return regionCenter(index, len(regions), mapWidth, boxWidth) }
	var lines, boxes strings.Builder
	for i, a := range regions {
		x, y := center(i)
		for k, b := range regions[:i] {
			trip, isGiven := 2*run.RoundTrips.Delay(a.Name, b.Name), len(a.Nodes)+len(b.Nodes) > 0
			if otherX, otherY := center(k); isGiven {
				fmt.Fprintf(&lines, `<line x1="%d" y1="%d" x2="%d" y2="%d"/>`, x, y, otherX, otherY)
				share := 50
				if len(regions) == 4 && i-k == 2 { // The two diagonals cross in the middle.
					share = 36
				}
				if len(run.RoundTrips) <= labelledTripsMax {
					fmt.Fprintf(&boxes, `<text class="trip" x="%d" y="%d">%s</text>`, x+(otherX-x)*share/100, y+(otherY-y)*share/100+4, translate(describeDuration(trip)))
				}
			}
		}
		fmt.Fprintf(&boxes, `<rect x="%d" y="%d" width="%d" height="%d" rx="7"/><text x="%d" y="%d">%s</text>`,
			x-boxWidth/2, y-boxHeight/2, boxWidth, boxHeight, x, y-4, html.EscapeString(a.Name))
		in.drawNodes(&boxes, a.Nodes, x, y+9)
	}
	return template.HTML(fmt.Sprintf(`<svg class="regions" width="%d" viewBox="0 0 %[1]d %d" role="img" aria-label="%s">%s%s</svg>`,
		mapWidth, mapHeight, html.EscapeString(translate(in.RoundTrips)), &lines, &boxes))
}

// drawNodes draws a row of dots around a point, or their number if they do not fit.
func (in *Inputs) drawNodes(b *strings.Builder, names []string, x, y int) {
	if len(names) > dotsMax {
		fmt.Fprintf(b, `<text x="%d" y="%d">● × %d</text>`, x, y+4, len(names))
		return
	}
	cluster := &in.run.Cluster
	for i, name := range names {
		class := "learner"
		if slices.Contains(cluster.Voters(), cluster.Nodes[slices.Index(cluster.Names(), name)].ID) {
			class = "voter"
		}
		fmt.Fprintf(b, `<circle class="%s" cx="%d" cy="%d" r="5"/>`, class, x+14*i-7*(len(names)-1), y)
	}
}

// regionCenter returns the middle of the box of one of count regions. Up to four are at the corners, and more on an ellipse.
func regionCenter(index, count, mapWidth, boxWidth int) (x, y int) {
	const top, bottom = boxHeight/2 + 2, mapHeight - boxHeight/2 - 2
	left, right := boxWidth/2+12, mapWidth-boxWidth/2-12
	few := [][][2]int{
		1: {{mapWidth / 2, mapHeight / 2}},
		2: {{left, mapHeight / 2}, {right, mapHeight / 2}},
		3: {{left, top}, {right, top}, {mapWidth / 2, bottom}},
		4: {{left, top}, {right, top}, {right, bottom}, {left, bottom}},
	}
	if count < len(few) {
		return few[count][index][0], few[count][index][1]
	}
	sin, cos := math.Sincos(2 * math.Pi * float64(index) / float64(count))
	return mapWidth/2 + int(math.Round(sin*float64(right-left)/2)), mapHeight/2 - int(math.Round(cos*(bottom-top)/2))
}
