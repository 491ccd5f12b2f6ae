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

// Point is a data point of a chart, with its X and Y values.
type Point = plotter.XY

// Series is a set of points that is drawn as a line or as separate markers.
type Series struct {
	// Name is the label of the series in the legend.
	Name string
	// Points lists the points in the order in which a line connects them.
	Points []Point
	// Style selects the color, dashes and marker. Series with equal styles look alike.
	Style int
	// IsScatter is true if the points are drawn as markers without a line.
	IsScatter bool
	// IsStepped is true if the line stays level from each point to the X of the next.
	IsStepped bool
}

// Band is a range of a chart's horizontal axis that is shaded, for example to mark the time of a
// fault.
type Band struct {
	// From is the start of the range.
	From float64
	// To is the end of the range.
	To float64
}

// Plot shades the band's range over the full height of the chart, as far as it lies within the
// horizontal axis. It implements plot.Plotter.
func (b Band) Plot(c draw.Canvas, p *plot.Plot) {
	if from, to := max(b.From, p.X.Min), min(b.To, p.X.Max); to > from {
		x, _ := p.Transforms(&c)
		c.SetColor(bandColor)
		c.Fill(vg.Rectangle{Min: vg.Point{X: x(from), Y: c.Min.Y}, Max: vg.Point{X: x(to), Y: c.Max.Y}}.Path())
	}
}

// Panel describes one chart: its title, its axes and the series of points that it shows. Several
// panels can be drawn as a grid.
type Panel struct {
	// Title is shown above the panel.
	Title string
	// EmptyText is shown below the title, instead of the axes, if no point can be drawn.
	EmptyText string
	// XLabel is the label of the horizontal axis.
	XLabel string
	// YLabel is the label of the vertical axis.
	YLabel string
	// Series lists the series in drawing order.
	Series []Series
	// Bands lists the ranges that are shaded behind the series.
	Bands []Band
	// LogX makes the horizontal axis logarithmic.
	LogX bool
	// LogY makes the vertical axis logarithmic.
	LogY bool
	// MinY is the lower end of the vertical axis, if MaxY > MinY.
	MinY float64
	// MaxY is the upper end of the vertical axis. If MaxY <= MinY, the axis fits the points.
	MaxY float64
	// Categories, if not nil, replaces the numbers 0, 1, … on the vertical axis with labels.
	Categories []string
	// HasLegend is true if the names of the series are shown.
	HasLegend bool
}

// palette holds the colors of a chart's series. A series' Style selects one.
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

// glyphs holds the marker shapes for scatter plots. A series' Style selects one, modulo their
// number.
var glyphs = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.CrossGlyph{}, draw.TriangleGlyph{}}

// dashes holds the dash patterns for a chart's lines, as alternating lengths of strokes and gaps. A
// series' Style selects one.
var dashes = [][]vg.Length{
	nil, {6, 3}, {2, 2}, {8, 2, 2, 2}, {10, 4}, {1, 3}, {5, 1}, {3, 3, 1, 3}, {12, 2},
}

// bandColor is the translucent gray of a chart's shaded ranges and grid lines, on which lines of
// every color stay visible.
var bandColor = color.NRGBA{0x80, 0x80, 0x80, 0x30}

// build converts the panel to a gonum plot.
func (p *Panel) build() *plot.Plot {
	chart := plot.New()
	chart.Title.Text, chart.X.Label.Text, chart.Y.Label.Text = p.Title, p.XLabel, p.YLabel
	sans := func(size vg.Length) font.Font { return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size} }
	chart.Title.TextStyle.Font, chart.X.Label.TextStyle.Font, chart.Y.Label.TextStyle.Font = sans(10), sans(9), sans(9)
	chart.X.Tick.Label.Font, chart.Y.Tick.Label.Font, chart.Legend.TextStyle.Font = sans(8), sans(8), sans(8)
	chart.Legend.ThumbnailWidth, chart.Legend.Left, chart.Legend.XOffs, chart.Legend.Padding = 24, true, 8, 2
	for _, band := range p.Bands {
		chart.Add(band)
	}
	for i := range p.Series {
		p.addSeries(chart, &p.Series[i])
	}
	if chart.X.Min > chart.X.Max { // No point has widened the range.
		chart.HideAxes()
		chart.Title.Text += "\n" + p.EmptyText
	} else {
		p.configureAxes(chart)
	}
	return chart
}

// configureAxes sets the ranges, scales and ticks of the axes. All series must have been added to
// the plot.
func (p *Panel) configureAxes(chart *plot.Plot) {
	if p.MaxY > p.MinY {
		chart.Y.Min, chart.Y.Max = p.MinY, p.MaxY
	}
	if p.LogX {
		chart.X.Min, chart.X.Max = roundToDecades(chart.X.Min, chart.X.Max)
		chart.X.Scale, chart.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	if p.LogY {
		chart.Y.Min, chart.Y.Max = roundToDecades(chart.Y.Min, chart.Y.Max)
		chart.Y.Scale, chart.Y.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	if p.Categories != nil {
		chart.NominalY(p.Categories...)
		chart.Y.Min, chart.Y.Max = -0.5, float64(len(p.Categories))-0.5
		chart.Y.Padding = 24 // The font of the viewer may be wider than the one measured here.
		if !p.LogX {
			chart.X.Min = 0
		}
		chart.Add(&plotter.Grid{Horizontal: draw.LineStyle{Color: bandColor, Width: 0.5}})
	}
}

// roundToDecades widens a range of positive numbers so that its ends are distinct powers of ten.
func roundToDecades(low, high float64) (float64, float64) {
	from, to := math.Floor(math.Log10(low)+1e-9), math.Ceil(math.Log10(high)-1e-9)
	if to <= from {
		to = from + 1
	}
	return math.Pow(10, from), math.Pow(10, to)
}

// addSeries adds a series to the plot, without the points that the panel's axes cannot show.
func (p *Panel) addSeries(chart *plot.Plot, s *Series) {
	isUndrawable := func(v float64, log bool) bool { return math.IsNaN(v) || math.IsInf(v, 0) || log && v <= 0 }
	points := slices.DeleteFunc(slices.Clone(s.Points), func(at Point) bool { return isUndrawable(at.X, p.LogX) || isUndrawable(at.Y, p.LogY) })
	if len(points) == 0 {
		return
	}
	style := s.Style % len(palette)
	line := &plotter.Line{XYs: points, LineStyle: draw.LineStyle{Color: palette[style], Width: 1.4, Dashes: dashes[style]}}
	if s.IsStepped {
		line.StepStyle = plotter.PostStep
	}
	var layer plot.Plotter = line
	if s.IsScatter {
		layer = &plotter.Scatter{XYs: points, GlyphStyle: draw.GlyphStyle{Color: palette[style], Shape: glyphs[style%len(glyphs)], Radius: 2.2}}
	}
	if chart.Add(layer); p.HasLegend {
		chart.Legend.Add(s.Name, layer.(plot.Thumbnailer))
	}
}

// Draw arranges one or more panels in a grid with the given number of columns, and returns the grid
// as SVG. The width and height are those of one panel, in points.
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
	canvas.WriteTo(&svg) // Writing to memory cannot fail.
	return bytes.ReplaceAll(svg.Bytes(), []byte("Liberation Sans"), []byte("Liberation Sans,Arial,Helvetica,sans-serif"))
}
