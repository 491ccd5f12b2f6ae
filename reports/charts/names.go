package charts

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"gonum.org/v1/plot"
)

// Metrics of label text, in points: the approximate width of a character, and the height of
// a line.
const (
	labelCharacter = 4.9
	labelLine      = 11
)

// Spread moves apart the labelled points of a panel with Names and a logarithmic scale,
// separately for each name, so that no label covers another or leaves the panel. It returns
// the height that the panel needs at a given width; both are in points.
func (p *Panel) Spread(width float64) (height float64) {
	var points []*Point
	longest, low, high := 0, math.Inf(1), 0.0
	for i := range p.Series {
		for k := range p.Series[i].Points {
			at := &p.Series[i].Points[k]
			points = append(points, at)
			longest, low, high = max(longest, utf8.RuneCountInString(at.Label)), min(low, at.X), max(high, at.X)
		}
	}
	slices.SortStableFunc(points, func(a, b *Point) int { return cmp.Compare(a.X, b.X) })
	names := 0
	for _, name := range p.Names {
		names = max(names, utf8.RuneCountInString(name))
	}
	inner := width - labelCharacter*float64(names) - 30
	label := (labelCharacter*float64(longest) + labelLine) / inner // of the axis
	decades := (math.Log10(high/low) + 0.2) / (1 - min(label, 0.8))
	p.lowX, p.highX = low/math.Pow(10, 0.1), low*math.Pow(10, decades-0.1)

	ends := make([][]float64, len(p.Names)) // of the last label of each line of a name
	lines := make(map[*Point]int, len(points))
	most := 1
	for _, at := range points {
		name, from := int(at.Y), math.Log10(at.X/p.lowX)/decades
		line := slices.IndexFunc(ends[name], func(end float64) bool { return end <= from })
		if line < 0 {
			line = len(ends[name])
			ends[name] = append(ends[name], 0)
		}
		ends[name][line] = from + (labelCharacter*float64(utf8.RuneCountInString(at.Label))+labelLine)/inner
		lines[at], most = line, max(most, line+1)
	}
	for _, at := range points {
		middle := float64(len(ends[int(at.Y)])-1) / 2
		at.Y += (middle - float64(lines[at])) / float64(most+1)
	}
	return float64(len(p.Names)*labelLine*max(most+1, 3)) + 40
}

// logTicks are the ticks of a logarithmic scale, named at 1, 2, 5, 10, … or, if it
// is long, at the powers of ten.
type logTicks struct{}

// Ticks implements plot.Ticker.
func (logTicks) Ticks(low, high float64) []plot.Tick {
	ticks := plot.LogTicks{Prec: -1}.Ticks(low, high)
	if high/low > 1000 {
		return ticks
	}
	ticks = slices.CompactFunc(ticks, func(a, b plot.Tick) bool { return a.Value == b.Value })
	for i, t := range ticks {
		power := math.Pow(10, math.Floor(math.Log10(t.Value)+1e-9))
		if first := math.Round(t.Value / power); first == 1 || first == 2 || first == 5 {
			ticks[i].Label = strconv.FormatFloat(t.Value, 'g', 3, 64)
		}
	}
	return slices.DeleteFunc(ticks, func(t plot.Tick) bool { return t.Value < low*(1-1e-9) || t.Value > high*(1+1e-9) })
}
