package charts

import (
	"bytes"
	"image/color"
	"math"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Point is one point of a series.
type Point = plotter.XY

// Series is a line through points, or the points alone.
type Series struct {
	Name   string
	Points []Point
	// Style picks colour, dashes and glyph: equal ones look alike.
	Style int
	// Dots draws points only, Step a line that stays level until the next point.
	Dots, Step bool
}

// Band is a shaded span of the horizontal axis.
type Band struct{ From, To float64 }

// Plot implements plot.Plotter: it shades the whole height, within the range of the axis.
func (b Band) Plot(c draw.Canvas, p *plot.Plot) {
	if from, to := max(b.From, p.X.Min), min(b.To, p.X.Max); to > from {
		x, _ := p.Transforms(&c)
		c.SetColor(bandColor)
		c.Fill(vg.Rectangle{Min: vg.Point{X: x(from), Y: c.Min.Y}, Max: vg.Point{X: x(to), Y: c.Max.Y}}.Path())
	}
}

// Panel is one plot.
type Panel struct {
	Title, X, Y string
	Series      []Series
	Bands       []Band
	LogX, LogY  bool
	// Low and High bound the vertical axis, if High is above Low.
	Low, High float64
	// Names, if not nil, label 0, 1, … on the vertical axis.
	Names []string
	// Legend shows the names of the series.
	Legend bool
}

var palette = []color.Color{
	color.RGBA{0x00, 0x72, 0xB2, 255},
	color.RGBA{0xD5, 0x5E, 0x00, 255},
	color.RGBA{0x00, 0x9E, 0x73, 255},
	color.RGBA{0xCC, 0x79, 0xA7, 255},
	color.RGBA{0xE6, 0x9F, 0x00, 255},
	color.RGBA{0x56, 0xB4, 0xE9, 255},
	color.RGBA{0x9C, 0x75, 0x5F, 255},
	color.RGBA{0x80, 0x80, 0x80, 255},
	color.RGBA{0x94, 0x67, 0xBD, 255},
}

var glyphs = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.CrossGlyph{}, draw.TriangleGlyph{}}

var dashes = [][]vg.Length{
	nil, {6, 3}, {2, 2}, {8, 2, 2, 2}, {10, 4}, {1, 3}, {5, 1}, {3, 3, 1, 3}, {12, 2},
}

// bandColor shades time spans: light enough for a line of any colour on it.
var bandColor = color.NRGBA{0x80, 0x80, 0x80, 0x30}

// build makes the gonum plot.
func (p *Panel) build() *plot.Plot {
	made := plot.New()
	made.Title.Text, made.X.Label.Text, made.Y.Label.Text = p.Title, p.X, p.Y
	sans := func(size vg.Length) font.Font { return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size} }
	made.Title.TextStyle.Font, made.X.Label.TextStyle.Font, made.Y.Label.TextStyle.Font = sans(10), sans(9), sans(9)
	made.X.Tick.Label.Font, made.Y.Tick.Label.Font, made.Legend.TextStyle.Font = sans(8), sans(8), sans(8)
	made.Legend.ThumbnailWidth, made.Legend.Left, made.Legend.XOffs, made.Legend.Padding = 24, true, 8, 2
	for _, band := range p.Bands {
		made.Add(band)
	}
	for i := range p.Series {
		p.add(made, &p.Series[i])
	}
	if made.X.Min > made.X.Max { // no point has widened the range
		made.HideAxes()
		made.Title.Text += "\nnothing to show"
	} else {
		p.scales(made)
	}
	return made
}

// scales sets what depends on the range of the points.
func (p *Panel) scales(made *plot.Plot) {
	if p.High > p.Low {
		made.Y.Min, made.Y.Max = p.Low, p.High
	}
	if p.LogX {
		made.X.Min, made.X.Max = decades(made.X.Min, made.X.Max)
		made.X.Scale, made.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	if p.LogY {
		made.Y.Min, made.Y.Max = decades(made.Y.Min, made.Y.Max)
		made.Y.Scale, made.Y.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	if p.Names != nil {
		made.NominalY(p.Names...)
		made.Y.Min, made.Y.Max = -0.5, float64(len(p.Names))-0.5
		made.Y.Padding = 24 // a reader's font may be wider than ours
		if !p.LogX {
			made.X.Min = 0
		}
		made.Add(&plotter.Grid{Horizontal: draw.LineStyle{Color: bandColor, Width: 0.5}})
	}
}

// decades widens a range to two distinct whole powers of ten.
func decades(low, high float64) (float64, float64) {
	from, to := math.Floor(math.Log10(low)+1e-9), math.Ceil(math.Log10(high)-1e-9)
	if to <= from {
		to = from + 1
	}
	return math.Pow(10, from), math.Pow(10, to)
}

// add adds the points of a series that the panel can show.
func (p *Panel) add(made *plot.Plot, s *Series) {
	bad := func(v float64, log bool) bool { return math.IsNaN(v) || math.IsInf(v, 0) || log && v <= 0 }
	points := slices.DeleteFunc(slices.Clone(s.Points), func(at Point) bool { return bad(at.X, p.LogX) || bad(at.Y, p.LogY) })
	if len(points) == 0 {
		return
	}
	style := s.Style % len(palette)
	line := &plotter.Line{XYs: points, LineStyle: draw.LineStyle{Color: palette[style], Width: 1.4, Dashes: dashes[style]}}
	if s.Step {
		line.StepStyle = plotter.PostStep
	}
	var drawn plot.Plotter = line
	if s.Dots {
		drawn = &plotter.Scatter{XYs: points, GlyphStyle: draw.GlyphStyle{Color: palette[style], Shape: glyphs[style%len(glyphs)], Radius: 2.2}}
	}
	if made.Add(drawn); p.Legend {
		made.Legend.Add(s.Name, drawn.(plot.Thumbnailer))
	}
}

// Draw draws one or more panels in the given number of columns; each panel's width and height are in points.
func Draw(panels []Panel, columns int, width, height float64) []byte {
	columns = min(columns, len(panels))
	var grid [][]*plot.Plot
	for i := range panels {
		if i%columns == 0 {
			grid = append(grid, make([]*plot.Plot, columns))
		}
		grid[i/columns][i%columns] = panels[i].build()
	}
	canvas := vgsvg.New(vg.Length(width)*vg.Length(columns), vg.Length(height)*vg.Length(len(grid)))
	tiles := draw.Tiles{Rows: len(grid), Cols: columns, PadX: 8, PadY: 8, PadTop: 6, PadBottom: 6, PadLeft: 6, PadRight: 8}
	places := plot.Align(grid, tiles, draw.New(canvas))
	for i := range panels {
		grid[i/columns][i%columns].Draw(places[i/columns][i%columns])
	}
	var svg bytes.Buffer
	canvas.WriteTo(&svg) // writing to memory cannot fail
	return bytes.ReplaceAll(svg.Bytes(), []byte("Liberation Sans"), []byte("Liberation Sans,Arial,Helvetica,sans-serif"))
}
