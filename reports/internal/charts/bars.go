package charts

import (
	"slices"

	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Bars is a chart of horizontal bars, which are arranged like the cells of a table and share one
// scale. A bar is a stack of up to three parts: the first is solid, the second is hatched, and the
// third is an empty outline.
type Bars struct {
	// X is the axis along the bars. It is linear, and ends after the longest bar.
	X Axis
	// Parts names the parts of the bars for the legend, which omits a part that no bar has.
	Parts []string
	// Columns holds the heading of each column of bars. A single column may have the heading "".
	Columns []string
	// Rows lists the rows from top to bottom.
	Rows []BarRow
}

// BarRow is one row of a bar chart.
type BarRow struct {
	// Label is the text at the left of the row.
	Label string
	// Bars holds a bar for each column.
	Bars []Bar
}

// Bar is one bar of a bar chart. The zero value leaves its place empty.
type Bar struct {
	// Lengths holds the length of each segment of a stacked bar, in the order in which Bars.Parts
	// names the segments.
	Lengths []float64
	// Text is shown after the end of the bar.
	Text string
}

// These constants give the layout of a bar chart, in points.
const (
	barRowHeight  vg.Length = 21
	barHeight     vg.Length = 14
	labelWidthMax vg.Length = 215
	hatchSpacing  vg.Length = 4.5
)

// drawPart draws one segment of a stacked bar in the given box. The segment's index, part, selects
// the style: solid for 0, hatched for 1, and only an outline otherwise.
func drawPart(box draw.Canvas, part int) {
	outline := draw.LineStyle{Color: gray, Width: 0.8}
	switch part {
	case 0:
		outline.Color = blue
		box.SetColor(blue)
		box.Fill(box.Rectangle.Path())
	case 1:
		outline.Color = vermilion
		height := box.Size().Y
		for x := box.Min.X - height; x < box.Max.X; x += hatchSpacing {
			stroke := []vg.Point{{X: x, Y: box.Min.Y}, {X: x + height, Y: box.Max.Y}}
			box.StrokeLines(draw.LineStyle{Color: vermilion, Width: 1.6}, box.ClipLinesX(stroke)...)
		}
	}
	box.SetLineStyle(outline)
	box.Stroke(box.Rectangle.Path())
}

// Draw returns the chart as SVG. It implements Chart.
func (b *Bars) Draw(title string) []byte {
	var labelWidth, valueWidth vg.Length
	longest, hasPart := 0.0, make([]bool, len(b.Parts))
	for _, row := range b.Rows {
		for _, bar := range row.Bars {
			labelWidth, valueWidth = max(labelWidth, textWidth(textFont, row.Label)), max(valueWidth, textWidth(tickFont, bar.Text))
			total := 0.0
			for part, length := range bar.Lengths {
				total, hasPart[part] = total+length, hasPart[part] || length > 0
			}
			longest = max(longest, total)
		}
	}
	var legend []legendEntry
	for part, name := range b.Parts {
		if hasPart[part] || part == 0 {
			legend = append(legend, legendEntry{name, func(box draw.Canvas) { drawPart(box, part) }})
		}
	}
	step, count := tickStep(longest, 6/len(b.Columns)+1)
	labelWidth = min(labelWidth, labelWidthMax)
	left := labelWidth + 3*margin
	columnWidth := (chartWidth - left) / vg.Length(len(b.Columns))
	rowHeight, headingHeight := barRowHeight, vg.Length(0)
	for _, row := range b.Rows {
		rowHeight = max(rowHeight, barRowHeight+labelHeight(textFont, labelWidth, row.Label))
	}
	rowsTop := 2*lineHeight + margin + rowHeight*vg.Length(len(b.Rows))
	if slices.Max(b.Columns) != "" {
		headingHeight = lineHeight + labelHeight(textFont, columnWidth, b.Columns...)
	}
	return drawChart(title, legend, rowsTop+headingHeight, func(c draw.Canvas) {
		for i, row := range b.Rows {
			y := rowsTop - rowHeight*(vg.Length(i)+0.5)
			drawLabel(c, textFont, left-2*margin, y, labelWidth, alignRight, row.Label)
		}
		for column, heading := range b.Columns {
			box := area(c, left+columnWidth*vg.Length(column), 2*lineHeight, columnWidth-valueWidth-2*margin, rowsTop-2*lineHeight)
			drawLabel(c, textFont, box.Min.X, rowsTop+headingHeight/2-2, columnWidth, alignLeft, heading)
			b.drawColumn(box, column, rowHeight, step, count)
		}
		drawText(c, textFont, chartWidth-max(chartWidth-left, textWidth(textFont, b.X.Label)+2*margin)/2, lineHeight/2, alignCenter, b.X.Label)
	})
}

// drawColumn draws the bars of one column in the given box, and below it an axis with tickCount
// steps of the length `step`.
func (b *Bars) drawColumn(box draw.Canvas, column int, rowHeight vg.Length, step float64, tickCount int) {
	position := func(v float64) vg.Length { return box.X(v / (step * float64(tickCount))) }
	axis := draw.LineStyle{Color: gray, Width: 0.8}
	box.StrokeLine2(axis, box.Min.X, box.Min.Y, box.Max.X, box.Min.Y)
	for i := range tickCount + 1 {
		x := position(step * float64(i))
		box.StrokeLine2(axis, x, box.Min.Y, x, box.Min.Y-margin)
		drawText(box, tickFont, x, box.Min.Y-11, alignCenter, formatTick(step*float64(i)))
	}
	for i, row := range b.Rows {
		y, total := box.Max.Y-rowHeight*(vg.Length(i)+0.5), 0.0
		for part, length := range row.Bars[column].Lengths {
			if length > 0 {
				drawPart(area(box, position(total), y-barHeight/2, position(total+length)-position(total), barHeight), part)
				total += length
			}
		}
		drawText(box, tickFont, position(total)+margin, y, alignLeft, row.Bars[column].Text)
	}
}
