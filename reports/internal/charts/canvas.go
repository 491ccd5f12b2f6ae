package charts

import (
	"image/color"
	"regexp"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Chart is a picture with a legend and labelled axes. It is either Lines or Bars.
type Chart interface {
	// Draw returns the chart as SVG. The title is drawn above it, unless the title is "".
	Draw(title string) []byte
}

// These constants give the layout that all charts share, in points.
const (
	chartWidth vg.Length = 680
	margin     vg.Length = 4
	lineHeight vg.Length = 18
	// symbolWidth is the width of the sample of a line or a bar in a legend.
	symbolWidth vg.Length = 24
)

// These are the fonts of a chart. The weight 3 is bold.
var (
	textFont    = font.Font{Typeface: "Liberation", Variant: "Sans", Size: 12.5}
	tickFont    = font.Font{Typeface: "Liberation", Variant: "Sans", Size: 11.5}
	headingFont = font.Font{Typeface: "Liberation", Variant: "Sans", Size: 12.5, Weight: 3}
	titleFont   = font.Font{Typeface: "Liberation", Variant: "Sans", Size: 15, Weight: 3}
)

// These are the colors of a chart's data. All are visible on white and on black.
var (
	blue       = color.RGBA{0x00, 0x72, 0xB2, 255}
	vermilion  = color.RGBA{0xD5, 0x5E, 0x00, 255}
	gray       = color.RGBA{0x80, 0x80, 0x80, 255}
	shadeColor = color.NRGBA{0x80, 0x80, 0x80, 0x38}
	palette    = []color.Color{
		blue, vermilion,
		color.RGBA{0x00, 0x9E, 0x73, 255},
		color.RGBA{0xCC, 0x79, 0xA7, 255},
		color.RGBA{0xE6, 0x9F, 0x00, 255},
		color.RGBA{0x56, 0xB4, 0xE9, 255},
		color.RGBA{0x94, 0x67, 0xBD, 255},
	}
)

// firstWideRune is the first character of the Unicode blocks for Chinese, whose characters are
// square.
const firstWideRune = 0x2E80

// fallbackFontFactor leaves room in charts for a viewer that lacks the font Liberation Sans and
// substitutes a wider one. It is the assumed ratio of their widths. DejaVu Sans, the default on
// many Linux systems, is among the widest.
const fallbackFontFactor = 1.16

// textWidth returns the width to reserve for a line of text.
func textWidth(f font.Font, text string) (width vg.Length) {
	narrow := strings.Map(func(r rune) rune {
		if r < firstWideRune {
			return r
		}
		width += f.Size
		return -1
	}, text)
	face := plot.DefaultTextHandler.Cache().Lookup(f, f.Size)
	return width + fallbackFontFactor*face.Width(narrow)
}

// TextWidth returns the width that a text may take in the charts' usual font, in units in which that is 12.5 high.
func TextWidth(text string) int { return int(textWidth(textFont, text)) }

// unbreakable matches a piece of text within which no line may end: a word or a Chinese character,
// with the punctuation and the spaces after it.
var unbreakable = regexp.MustCompile(`(?:[^\s\p{Han}]+|\p{Han})[，。；：、）]*\s*`)

// wrap divides a text into lines of at most the given width. It breaks a word only if that is wider than a line.
func wrap(f font.Font, text string, width vg.Length) (lines []string) {
	for _, word := range unbreakable.FindAllString(text, -1) {
		pieces := []string{word}
		if textWidth(f, strings.TrimSpace(word)) > width {
			pieces = strings.Split(word, "")
		}
		for _, piece := range pieces {
			if last := len(lines) - 1; last >= 0 && textWidth(f, strings.TrimSpace(lines[last]+piece)) <= width {
				lines[last] += piece
			} else {
				lines = append(lines, piece)
			}
		}
	}
	return lines
}

// tightLineHeight is the distance between the lines of a label.
const tightLineHeight vg.Length = 14

// labelHeight returns by how much the highest of some labels exceeds one line.
func labelHeight(f font.Font, width vg.Length, labels ...string) (extra vg.Length) {
	for _, label := range labels {
		extra = max(extra, tightLineHeight*vg.Length(len(wrap(f, label, width))-1))
	}
	return extra
}

// drawLabel is like drawText, with as many lines as the width needs. They are centered on y.
func drawLabel(c draw.Canvas, f font.Font, x, y, width vg.Length, align alignment, text string) {
	y += labelHeight(f, width, text) / 2
	for i, line := range wrap(f, text, width) {
		drawText(c, f, x, y-tightLineHeight*vg.Length(i), align, strings.TrimSpace(line))
	}
}

// legendEntry is a name in a chart's legend, with the function that draws its sample in a box.
type legendEntry struct {
	name       string
	drawSymbol func(box draw.Canvas)
}

// layOutLegend places the entries of a chart's legend from left to right, and starts a new line
// when one is full. For each entry it returns the x coordinate of its left edge, and its line
// number from 0.
func layOutLegend(entries []legendEntry) (lefts []vg.Length, lines []int) {
	x, line := margin, 0
	for _, entry := range entries {
		width := symbolWidth + margin + textWidth(textFont, entry.name)
		if x > margin && x+width > chartWidth {
			x, line = margin, line+1
		}
		lefts, lines, x = append(lefts, x), append(lines, line), x+width+2*margin
	}
	return lefts, lines
}

// drawChart returns an SVG image with a title and a legend. Below them, drawBody fills an area of
// the given height.
func drawChart(title string, legend []legendEntry, bodyHeight vg.Length, drawBody func(draw.Canvas)) []byte {
	titleLines := wrap(titleFont, title, chartWidth-6*margin)
	lefts, lines := layOutLegend(legend)
	const nameWidth = chartWidth - symbolWidth - 3*margin
	legendTop, entryHeight := bodyHeight+margin, lineHeight
	for _, entry := range legend {
		entryHeight = max(entryHeight, lineHeight+labelHeight(textFont, nameWidth, entry.name))
	}
	if len(lines) > 0 {
		legendTop += entryHeight * vg.Length(lines[len(lines)-1]+1)
	}
	height := legendTop + (lineHeight+margin)*vg.Length(len(titleLines))
	svg := vgsvg.New(chartWidth, height)
	c := draw.New(svg)
	c.SetColor(color.White)
	c.Fill(c.Rectangle.Path())
	for i, line := range titleLines {
		drawText(c, titleFont, margin, height-lineHeight*vg.Length(i+1)+margin, alignLeft, line)
	}
	for i, entry := range legend {
		y := legendTop - entryHeight*(vg.Length(lines[i])+0.5)
		entry.drawSymbol(area(c, lefts[i], y-6, symbolWidth, 12))
		drawLabel(c, textFont, lefts[i]+symbolWidth+margin, y, nameWidth, alignLeft, entry.name)
	}
	drawBody(area(c, 0, 0, chartWidth, bodyHeight))
	var out strings.Builder
	svg.WriteTo(&out) // Writing to memory cannot fail.
	return []byte(svgRewriter.Replace(out.String()))
}

// area returns the rectangular part of a canvas that has the given lower left corner and size.
func area(c draw.Canvas, left, bottom, width, height vg.Length) draw.Canvas {
	c.Rectangle = vg.Rectangle{Min: vg.Point{X: left, Y: bottom}, Max: vg.Point{X: left + width, Y: bottom + height}}
	return c
}

// alignment says which part of a text lies at the point at which it is drawn. Only the viewer knows
// the exact width of a text, but gonum cannot write SVG's attribute text-anchor. An alignment is
// therefore a private-use character that precedes the text until svgRewriter replaces it.
type alignment string

// alignLeft, alignCenter and alignRight align a text in a chart. The last two are private-use
// characters that are put before the text, and that svgRewriter later turns into SVG's attribute
// text-anchor.
const alignLeft, alignCenter, alignRight alignment = "", "\uE000", "\uE001"

// svgRewriter post-processes the SVG that the plotting library gonum writes. It turns the alignment
// marker at the start of a text into a text-anchor attribute, and adds fallback fonts that every
// system has.
var svgRewriter = strings.NewReplacer(
	">"+string(alignCenter), ` text-anchor="middle">`,
	">"+string(alignRight), ` text-anchor="end">`,
	"Liberation Sans", "Liberation Sans,Arial,Helvetica,sans-serif",
)

// drawText draws one line of text whose middle is at the height y.
func drawText(c draw.Canvas, f font.Font, x, y vg.Length, align alignment, text string) {
	if text == "" {
		return
	}
	c.SetColor(color.Black)
	c.FillString(plot.DefaultTextHandler.Cache().Lookup(f, f.Size), vg.Point{X: x, Y: y - 0.35*f.Size}, string(align)+text)
}
