package charts

import (
	"image/color"
	"math"
	"slices"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Lines is a chart of lines or points in one or more panels, which share their axes and legend.
// Points that are not finite, or not positive on a logarithmic axis, are omitted.
type Lines struct {
	// X is the horizontal axis of all panels.
	X Axis
	// Y is the vertical axis of all panels.
	Y Axis
	// Panels lists the panels, which are drawn in two columns.
	Panels []Panel
	// BandName is the name of the shaded ranges in the legend.
	BandName string
	// MarkName is the name of the panels' marks in the legend, or "" if they have none.
	MarkName string
}

// Axis describes the label and the scale of an axis.
type Axis struct {
	// Label names the quantity and its unit.
	Label string
	// IsLog is true if the scale is logarithmic.
	IsLog bool
	// IsPercent is true if the axis runs from 0 to 100. Otherwise its range is chosen to fit all
	// the data in the chart.
	IsPercent bool
}

// Panel is one pair of axes with the series that it shows.
type Panel struct {
	// Title is shown above the panel. It may be empty.
	Title string
	// Series lists the series in drawing order.
	Series []Series
	// Bands lists the ranges that are shaded behind the series.
	Bands []Band
	// Marks lists the positions on the horizontal axis that get a vertical line.
	Marks []Mark
}

// Point is a data point of a chart, with its X and Y values.
type Point = plotter.XY

// Series is a set of points that is drawn as a line or as separate markers.
type Series struct {
	// Name is the label of the series in the legend. Within a chart, series look alike if and only
	// if they have the same name.
	Name string
	// Points lists the points in the order in which a line connects them.
	Points []Point
	// ErrorBars lists the vertical ranges that show the uncertainty of the points.
	ErrorBars []ErrorBar
	// IsScatter is true if the points are drawn as markers without a line.
	IsScatter bool
}

// ErrorBar is a vertical line that shows the uncertainty of a point.
type ErrorBar struct {
	// X is the horizontal position.
	X float64
	// Low is the lower end.
	Low float64
	// High is the upper end.
	High float64
}

// Band is a range of a chart's horizontal axis that is shaded, for example to mark the time of a
// fault.
type Band struct {
	// From is the start of the range.
	From float64
	// To is the end of the range.
	To float64
	// Label, if not "", is written above the range. Ranges with the same label share a row.
	Label string
}

// Plot shades the band's range over the full height of the panel, as far as it lies within the
// horizontal axis. It implements plot.Plotter.
func (b Band) Plot(c draw.Canvas, p *plot.Plot) {
	if from, to := max(b.From, p.X.Min), min(b.To, p.X.Max); to > from {
		x, _ := p.Transforms(&c)
		shade(area(c, x(from), c.Min.Y, x(to)-x(from), c.Size().Y))
	}
}

// Mark is a position on the horizontal axis.
type Mark float64

// Plot implements plot.Plotter.
func (m Mark) Plot(c draw.Canvas, p *plot.Plot) {
	x, _ := p.Transforms(&c)
	drawMark(area(c, x(min(max(float64(m), p.X.Min), p.X.Max)), c.Min.Y, 0, c.Size().Y))
}

// drawMark draws a vertical line through the middle of an area.
func drawMark(c draw.Canvas) {
	c.StrokeLine2(draw.LineStyle{Color: color.Black, Width: 2}, c.Center().X, c.Min.Y, c.Center().X, c.Max.Y)
}

// bandRows draws the labelled bands once more above a panel, in one row for each label.
type bandRows []Band

const bandRowHeight vg.Length = 14

func (bands bandRows) labels() (labels []string) {
	for _, b := range bands {
		if b.Label != "" && !slices.Contains(labels, b.Label) {
			labels = append(labels, b.Label)
		}
	}
	slices.Sort(labels)
	return labels
}

// size returns the width of the labels and the height of all rows.
func (bands bandRows) size() (size vg.Point) {
	for _, label := range bands.labels() {
		size.X = max(size.X, textWidth(tickFont, label))
		size.Y += bandRowHeight
	}
	return size
}

// Plot implements plot.Plotter.
func (bands bandRows) Plot(c draw.Canvas, p *plot.Plot) {
	x, _ := p.Transforms(&c)
	for i, label := range bands.labels() {
		y := c.Max.Y + margin + bands.size().Y - bandRowHeight*(vg.Length(i)+0.5)
		drawText(c, tickFont, c.Min.X-margin, y, alignRight, label)
		for _, b := range bands {
			if from, to := max(b.From, p.X.Min), min(b.To, p.X.Max); b.Label == label && to >= from {
				c.StrokeLine2(draw.LineStyle{Color: color.Gray{Y: 0x70}, Width: 5}, x(from), y, max(x(to), x(from)+2), y)
			}
		}
	}
}

// shade fills an area with translucent gray.
func shade(c draw.Canvas) {
	c.SetColor(shadeColor)
	c.Fill(c.Rectangle.Path())
}

// markers and dashes hold the shapes that tell series apart without color. Their lengths have no
// common divisor, so that the first 35 series all get different pairs.
var (
	markers = []draw.GlyphDrawer{
		draw.CircleGlyph{}, draw.PyramidGlyph{}, draw.SquareGlyph{}, draw.CrossGlyph{}, draw.BoxGlyph{}, draw.TriangleGlyph{}, draw.RingGlyph{},
	}
	dashes = [][]vg.Length{nil, {6, 3}, {2, 2}, {9, 2, 2, 2}, {12, 4}}
)

// styles returns the line and the marker of the series that has the given position in the legend.
func styles(position int) (draw.LineStyle, draw.GlyphStyle) {
	color := palette[position%len(palette)]
	return draw.LineStyle{Color: color, Width: 1.8, Dashes: dashes[position%len(dashes)]},
		draw.GlyphStyle{Color: color, Shape: markers[position%len(markers)], Radius: 3.5}
}

// names returns the distinct names of the series in order. The position of a name selects its style.
func (l *Lines) names() (names []string) {
	for _, panel := range l.Panels {
		for _, s := range panel.Series {
			if !slices.Contains(names, s.Name) {
				names = append(names, s.Name)
			}
		}
	}
	return names
}

// legend returns the entries of the chart's legend: one for each distinct name among the series
// with drawable points, and one for the shaded ranges, if there are any.
func (l *Lines) legend() (entries []legendEntry) {
	var all []Series
	hasBands := false
	for _, panel := range l.Panels {
		all, hasBands = append(all, panel.Series...), hasBands || len(panel.Bands) > 0
	}
	for position, name := range l.names() {
		at := slices.IndexFunc(all, func(s Series) bool { return s.Name == name && len(l.drawablePoints(s)) > 0 })
		if at < 0 {
			continue
		}
		line, marker := styles(position)
		entries = append(entries, legendEntry{name, func(box draw.Canvas) {
			if !all[at].IsScatter {
				box.StrokeLine2(line, box.Min.X, box.Center().Y, box.Max.X, box.Center().Y)
			}
			if l.hasMarkers(all[at], position) {
				box.DrawGlyph(marker, box.Center())
			}
		}})
	}
	if hasBands {
		entries = append(entries, legendEntry{l.BandName, shade})
	}
	if l.MarkName != "" {
		entries = append(entries, legendEntry{l.MarkName, drawMark})
	}
	return entries
}

// hasMarkers reports whether the points of s are drawn with markers, such as circles. position is
// the index of the series' line style. Scatter plots and charts with one panel always have markers.
// In the smaller panels of other charts, a line gets them only when the distinct dash patterns have
// run out.
func (l *Lines) hasMarkers(s Series, position int) bool {
	return s.IsScatter || len(l.Panels) == 1 || position >= len(dashes)
}

// drawablePoints returns the points of a series that the chart's axes can show.
func (l *Lines) drawablePoints(s Series) plotter.XYs {
	return slices.DeleteFunc(slices.Clone(s.Points), func(at Point) bool { return !l.X.canShow(at.X) || !l.Y.canShow(at.Y) })
}

// canShow reports whether a value has a position on the axis.
func (a Axis) canShow(v float64) bool {
	return !math.IsNaN(v) && !math.IsInf(v, 0) && (v > 0 || !a.IsLog)
}

// Draw returns the chart as SVG. It implements Chart.
func (l *Lines) Draw(title string) []byte {
	columns, panelHeight := 1, vg.Length(280)
	if len(l.Panels) > 1 {
		columns, panelHeight = 2, 170
	}
	rows := (len(l.Panels) + columns - 1) / columns
	panelHeight = max(panelHeight, 200/vg.Length(max(rows, 1))) // The label of the vertical axis must fit.
	panelWidth := (chartWidth - lineHeight) / vg.Length(columns)
	var xs, ys []float64
	var titleHeight vg.Length
	for _, panel := range l.Panels {
		titleHeight = max(titleHeight, labelHeight(headingFont, panelWidth-2*margin, panel.Title))
		panelHeight += bandRows(panel.Bands).size().Y
		for _, s := range panel.Series {
			for _, at := range l.drawablePoints(s) {
				xs, ys = append(xs, at.X), append(ys, at.Y)
			}
		}
	}
	panelHeight += titleHeight
	return drawChart(title, l.legend(), panelHeight*vg.Length(rows)+lineHeight, func(c draw.Canvas) {
		for i, panel := range l.Panels {
			cell := area(c, lineHeight+panelWidth*vg.Length(i%columns), c.Max.Y-panelHeight*vg.Length(i/columns+1), panelWidth, panelHeight)
			if panel.Title != "" {
				drawLabel(c, headingFont, cell.Min.X+2*margin, cell.Max.Y-(lineHeight+titleHeight)/2, panelWidth-2*margin, alignLeft, panel.Title)
				cell.Max.Y -= lineHeight + titleHeight - margin
			}
			p := l.build(panel)
			l.X.configure(&p.X, xs)
			l.Y.configure(&p.Y, ys)
			labels := bandRows(panel.Bands).size()
			p.Draw(draw.Crop(cell, max(2*margin, labels.X-lineHeight), -2*margin, margin, -margin-labels.Y))
		}
		drawText(c, textFont, (chartWidth+lineHeight)/2, lineHeight/2, alignCenter, l.X.Label)
		c.Push()
		c.Rotate(math.Pi / 2)
		drawText(c, textFont, (c.Max.Y+lineHeight)/2, -lineHeight/2, alignCenter, l.Y.Label)
		c.Pop()
	})
}

// build converts one panel (subplot) of the line chart to a gonum plot. Each series gets the line
// style that the chart's legend shows for it.
func (l *Lines) build(panel Panel) *plot.Plot {
	p := plot.New()
	p.BackgroundColor = nil
	p.Y.Tick.Label.XAlign = -fallbackFontFactor
	for _, band := range panel.Bands {
		p.Add(band)
	}
	p.Add(bandRows(panel.Bands))
	for _, mark := range panel.Marks {
		p.Add(mark)
	}
	p.Add(&plotter.Grid{Horizontal: draw.LineStyle{Color: shadeColor, Width: 0.5}})
	for _, s := range panel.Series {
		points, position := l.drawablePoints(s), slices.Index(l.names(), s.Name)
		if len(points) == 0 {
			continue
		}
		line, marker := styles(position)
		for _, bar := range s.ErrorBars {
			p.Add(&plotter.Line{XYs: plotter.XYs{{X: bar.X, Y: bar.Low}, {X: bar.X, Y: bar.High}}, Color: line.Color, Width: 0.8})
		}
		if s.IsScatter {
			marker.Radius = 1.3 + 1.3*vg.Length(min(position, 1)) // Only dots are recognizable when they are tiny.
		} else {
			p.Add(&plotter.Line{XYs: points, LineStyle: line})
			points = markedPoints(points, position)
		}
		if l.hasMarkers(s, position) || len(points) == 1 {
			p.Add(&plotter.Scatter{XYs: points, GlyphStyle: marker})
		}
	}
	return p
}

// markedPoints returns at most ten evenly spaced points of a line, to carry its markers. Lines with
// different offsets get different points, so that their markers do not cover each other.
func markedPoints(points plotter.XYs, offset int) (marked plotter.XYs) {
	step := (len(points) + 9) / 10
	for i := offset % step; i < len(points); i += step {
		marked = append(marked, points[i])
	}
	return marked
}

// configure sets the range, scale and ticks of a gonum axis so that it shows all the values.
func (a Axis) configure(axis *plot.Axis, values []float64) {
	axis.Tick.Label.Font, axis.Padding = tickFont, 2
	if len(values) == 0 {
		values = []float64{1}
	}
	var ticks plot.ConstantTicks
	addTick := func(v float64) { ticks = append(ticks, plot.Tick{Value: v, Label: formatTick(v)}) }
	switch {
	case a.IsPercent:
		axis.Min, axis.Max = 0, 104 // A line at 100 must not be clipped.
		addTick(0)
		addTick(50)
		addTick(100)
	case a.IsLog:
		from := math.Floor(math.Log10(slices.Min(values)) + 1e-9)
		to := max(from+1, math.Ceil(math.Log10(slices.Max(values))-1e-9))
		axis.Min, axis.Max, axis.Scale = math.Pow(10, from), math.Pow(10, to), plot.LogScale{}
		for exponent := from; exponent <= to; exponent++ {
			addTick(math.Pow(10, exponent))
		}
	default:
		step, count := tickStep(slices.Max(values), 7)
		axis.Min, axis.Max = min(0, slices.Min(values)), step*float64(count)
		for i := range count + 1 {
			addTick(step * float64(i))
		}
	}
	axis.Tick.Marker = ticks
}

// tickStep divides an axis from 0 to at least `largest` into at most countMax steps. Their length
// is 1, 2 or 5 times a power of ten.
func tickStep(largest float64, countMax int) (step float64, count int) {
	if largest <= 0 {
		return 1, 1
	}
	power := math.Pow(10, math.Floor(math.Log10(largest/float64(countMax))))
	for _, factor := range []float64{1, 2, 5, 10} {
		step = factor * power
		if count = int(math.Ceil(largest/step - 1e-9)); count <= countMax {
			break
		}
	}
	return step, count
}

// formatTick formats the value of a tick without an exponent and without rounding errors.
func formatTick(v float64) string { return strconv.FormatFloat(v, 'f', -1, 32) }
