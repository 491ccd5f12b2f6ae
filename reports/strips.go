package reports

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/measure"
)

// Timeline shows who was served over the time of one run. Times are nanoseconds since its start.
type Timeline struct {
	// Shown is the period that a picture covers: the failure, and some time on either side.
	Shown measure.Window `json:"shown"`
	// Measured is the period from the end of the set-up to the last request.
	Measured measure.Window `json:"measured"`
	// Failure is the period of the faults. It is empty if there were none.
	Failure measure.Window `json:"failure"`
	// Strips holds a strip for each place.
	Strips []Strip `json:"strips"`

	longestOutage int64
}

// Strip shows how one place was served. At any time outside its periods, requests were answered correctly.
type Strip struct {
	// Place is the name of the place.
	Place string `json:"place"`
	// Outages lists the periods without service; see measure.Outages.
	Outages []measure.Window `json:"outages"`
	// Anomalies lists the periods with stale reads, or with writes that were lost later.
	Anomalies []measure.Window `json:"anomalies"`
	// Answers lists when those requests were due that were answered in spite of an outage.
	Answers []int64 `json:"answers_in_outages"`
}

// newStrip returns the strip for the requests of a place, and whether its last outage has ended.
func (s *sample) newStrip(name string, requests []measure.Operation) (strip Strip, isOver bool) {
	faults := mapOf(s.faults, windowOf)
	strip.Place = name
	strip.Outages, isOver = measure.Outages(requests, faults, s.deadline)
	if last := len(strip.Outages) - 1; last >= 0 && !s.hasHealed() && s.workloadEnd-strip.Outages[last].To < s.longestPause(requests) {
		isOver = false // Requests of the kind that fails may just have ceased.
	}
	answered := slices.DeleteFunc(slices.Clone(requests), func(op measure.Operation) bool { return op.Wait() > s.deadline })
	strip.Anomalies, _ = measure.Episodes(answered, faults, s.deadline, s.isAnomaly)
	for _, op := range answered {
		if slices.ContainsFunc(strip.Outages, func(w measure.Window) bool { return w.Contains(op.Intended) && op.Return+s.deadline < w.To }) {
			strip.Answers = append(strip.Answers, op.Intended)
		}
	}
	return strip, isOver
}

// longestOutage returns that of the places that are not given up.
func (s *sample) longestOutage() (longest int64) {
	for k := range s.places {
		if p := &s.places[k]; !p.isGivenUp() {
			longest = max(longest, s.outage(p))
		}
	}
	return longest
}

// worstSample returns the run with the longest outage. Among equals it is the one with the most lost writes.
func worstSample(samples []sample) *sample {
	worst := &samples[0]
	for i := range samples {
		if s := &samples[i]; cmp.Or(cmp.Compare(s.longestOutage(), worst.longestOutage()), cmp.Compare(len(s.lostIDs), len(worst.lostIDs))) > 0 {
			worst = s
		}
	}
	return worst
}

func (s *sample) timeline() Timeline {
	t := Timeline{Measured: measure.Window{From: s.before.From, To: s.workloadEnd}, Strips: []Strip{}, longestOutage: s.longestOutage()}
	if t.Shown = t.Measured; len(s.faults) > 0 {
		length := max(s.during.To-s.during.From, 4*s.deadline)
		t.Failure = s.during
		t.Shown = measure.Window{From: max(0, s.during.From-length/4), To: min(s.end, s.during.From+length*7/4)}
	}
	for _, p := range s.places {
		if p.strip.Place != "" && t.Shown.To > t.Shown.From {
			t.Strips = append(t.Strips, p.strip)
		}
	}
	return t
}

// alignStrips lets the strips of all designs under one failure cover the same period, so that one axis serves them.
func (q *Question) alignStrips() {
	for i := range q.rows[0].Phases {
		shown := measure.Window{From: math.MaxInt64}
		for _, row := range q.rows {
			if t := &row.Phases[i].Timeline; len(t.Strips) > 0 {
				shown = measure.Window{From: min(shown.From, t.Shown.From), To: max(shown.To, t.Shown.To)}
			}
		}
		for _, row := range q.rows {
			if shown.To > shown.From {
				row.Phases[i].Timeline.Shown = shown
			}
		}
	}
}

// tick is a mark on the axis of time. Its position is from 0 to 1.
type tick struct {
	position float64
	label    string
}

// ticks returns at most count marks at round times since the start of the run.
func (t *Timeline) ticks(count int64) (ticks []tick) {
	length, step := t.Shown.To-t.Shown.From, int64(1)
	for i := 0; step*count <= length; i++ {
		step = step * []int64{4, 5, 4}[i%3] / 2
	}
	for at := (t.Shown.From + step - 1) / step * step; at <= t.Shown.To && length > 0; at += step {
		ticks = append(ticks, tick{float64(at-t.Shown.From) / float64(length), strconv.FormatFloat(float64(at)/1e9, 'f', -1, 64) + "\u00a0s"})
	}
	return ticks
}

// axisText returns the axis of the strips as a line of characters.
func (t *Timeline) axisText() string {
	var line []rune
	for _, tick := range t.ticks(3) {
		if gap := int(tick.position*stripColumns) - len(line); gap >= 0 {
			line = append(line, []rune(strings.Repeat("\u00a0", gap)+"╷"+tick.label)...)
		}
	}
	return string(line) + strings.Repeat("\u00a0", max(0, stripColumns-len(line)))
}

// axisSVG returns that axis as a picture that is as wide as the strips.
func (t *Timeline) axisSVG() template.HTML {
	var b strings.Builder
	for _, tick := range t.ticks(5) {
		fmt.Fprintf(&b, `<text x="%.1f%%" y="9">%s</text><line x1="%.1[1]f%%" x2="%.1[1]f%%" y1="10" y2="13"/>`, 100*tick.position, tick.label)
	}
	return template.HTML(`<svg class="axis">` + b.String() + "</svg>")
}

// These characters stand for the states of a strip in a text.
const (
	glyphAnswered   = '█'
	glyphAnomaly    = '▒'
	glyphPartly     = '░'
	glyphUnanswered = '·'
)

// stripColumns is the width of a strip in a text.
const stripColumns = 20

// text returns a strip as a line of characters. Each shows the state that fills most of its time, but no outage is left out.
func (t *Timeline) text(strip *Strip) string {
	var line strings.Builder
	length := t.Shown.To - t.Shown.From
	for i := range int64(stripColumns) {
		column := measure.Window{From: t.Shown.From + length/stripColumns*i, To: t.Shown.From + length/stripColumns*(i+1)}
		fills := func(periods []measure.Window) bool {
			return 2*measure.Overlap(periods, column) > column.To-column.From ||
				slices.ContainsFunc(periods, func(w measure.Window) bool { return column.Contains((w.From + w.To) / 2) })
		}
		switch {
		case fills(strip.Anomalies) && (!fills(strip.Outages) || slices.ContainsFunc(strip.Answers, column.Contains)):
			line.WriteRune(glyphAnomaly)
		case fills(strip.Outages) && slices.ContainsFunc(strip.Answers, column.Contains):
			line.WriteRune(glyphPartly)
		case fills(strip.Outages):
			line.WriteRune(glyphUnanswered)
		case fills([]measure.Window{t.Measured}):
			line.WriteRune(glyphAnswered)
		default:
			line.WriteByte(' ')
		}
	}
	return line.String()
}

// svg returns a strip as a picture that stretches to any size. The style sheet gives the colors.
func (t *Timeline) svg(strip *Strip) template.HTML {
	const width, answerWidth = 1000, 7
	position := func(at int64) int {
		return int(width * float64(min(max(at, t.Shown.From), t.Shown.To)-t.Shown.From) / float64(t.Shown.To-t.Shown.From))
	}
	var b strings.Builder
	draw := func(class string, top int, periods ...measure.Window) {
		for _, w := range periods {
			if from, to := position(w.From), position(w.To); to > from {
				fmt.Fprintf(&b, `<rect class="%s" x="%d" y="%d" width="%d" height="%d"/>`, class, from, top, to-from, 12-2*top)
			}
		}
	}
	fmt.Fprintf(&b, `<svg viewBox="0 0 %d 12" preserveAspectRatio="none" aria-hidden="true">`, width)
	draw("failure", 0, t.Failure)
	draw("answered", 2, t.Measured)
	draw("anomaly", 2, strip.Anomalies...)
	draw("unanswered", 2, strip.Outages...)
	drawn := -answerWidth
	for _, at := range strip.Answers {
		if x := position(at); t.Shown.Contains(at) && x >= drawn+2*answerWidth {
			class := "answered"
			if contains(strip.Anomalies, at) {
				class = "anomaly"
			}
			fmt.Fprintf(&b, `<rect class="%s" x="%d" y="2" width="%d" height="8"/>`, class, x, answerWidth)
			drawn = x
		}
	}
	return template.HTML(b.String() + "</svg>")
}
