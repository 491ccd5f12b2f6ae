package charts

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"

	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

func TestUndrawablePointsAreOmitted(t *testing.T) {
	undrawable := []Point{{X: math.NaN(), Y: 1}, {X: 1, Y: math.Inf(1)}, {X: 0, Y: 1}, {X: -1, Y: 1}, {X: 1, Y: 0}, {X: 1, Y: -3}}
	for name, panel := range map[string]Panel{
		"no series":      {Title: "a"},
		"empty series":   {Series: []Series{{Name: "dots"}}},
		"nothing finite": {Series: []Series{{Name: "dots", Points: undrawable}}},
		"a single point": {
			Bands:  []Band{{From: 0, To: 5}, {From: 9, To: 3}},
			Series: []Series{{Name: "dots", Points: append(undrawable, Point{X: 7, Y: 7}), IsScatter: true}},
		},
	} {
		svg := (&Lines{X: Axis{IsLog: true}, Y: Axis{IsLog: true}, Panels: []Panel{panel}}).Draw("")
		if err := xml.Unmarshal(svg, new(struct{})); err != nil || bytes.Contains(svg, []byte("NaN")) {
			t.Errorf("%s: not well-formed: %v", name, err)
		}
		if got, want := bytes.Contains(svg, []byte(">dots<")), name == "a single point"; got != want {
			t.Errorf("%s: the legend names the series: %v, want %v", name, got, want)
		}
	}
}

// The samples in a legend still differ from each other when their colors are removed.
func TestSeriesDifferWithoutColor(t *testing.T) {
	checkDistinct := func(kind string, legend []legendEntry) {
		seen := map[string]string{}
		for _, entry := range legend {
			canvas, svg := vgsvg.New(symbolWidth, 12), new(strings.Builder)
			entry.drawSymbol(draw.New(canvas))
			canvas.WriteTo(svg)
			shape := regexp.MustCompile(`#[0-9A-F]{6}`).ReplaceAllString(svg.String(), "")
			if other, isTaken := seen[shape]; isTaken {
				t.Errorf("%s: %s and %s differ only in color", kind, other, entry.name)
			}
			seen[shape] = entry.name
		}
	}
	for _, c := range []struct {
		count, panels int
		isScatter     bool
	}{{35, 1, false}, {35, 2, false}, {len(markers), 2, true}} {
		chart := &Lines{Panels: make([]Panel, c.panels)}
		for i := range c.count {
			chart.Panels[0].Series = append(chart.Panels[0].Series, Series{Name: fmt.Sprint(i), Points: []Point{{X: 1, Y: 1}}, IsScatter: c.isScatter})
		}
		if len(chart.legend()) != c.count {
			t.Fatalf("%+v: the legend has %d entries", c, len(chart.legend()))
		}
		checkDistinct(fmt.Sprintf("%+v", c), chart.legend())
	}
	var parts []legendEntry
	for part := range 3 {
		parts = append(parts, legendEntry{fmt.Sprint(part), func(box draw.Canvas) { drawPart(box, part) }})
	}
	checkDistinct("bars", parts)
}

func TestChartsShowTheirTitleLegendAndAxes(t *testing.T) {
	line := []Series{{Name: "first", Points: []Point{{X: 0, Y: 1}, {X: 3, Y: 2}}}}
	for _, chart := range []Chart{
		&Lines{X: Axis{Label: "across"}, BandName: "second", Panels: []Panel{{Title: "name", Series: line, Bands: []Band{{From: 1, To: 2}}}, {}}},
		&Bars{X: Axis{Label: "across"}, Parts: []string{"first", "second", "unused"}, Columns: []string{""}, Rows: []BarRow{
			{Label: "name", Bars: []Bar{{Lengths: []float64{1, 2, 0}}}}, {Bars: []Bar{{}}},
		}},
	} {
		svg := string(chart.Draw("title"))
		for _, want := range []string{">title<", ">first<", ">second<", ">across<", ">name<", ",sans-serif;"} {
			if !strings.Contains(svg, want) {
				t.Errorf("%T lacks %s", chart, want)
			}
		}
		if strings.Contains(svg, "unused") || svg != string(chart.Draw("title")) {
			t.Errorf("%T names a part that no bar has, or two drawings differ", chart)
		}
	}
}

func TestLongTextsFit(t *testing.T) {
	for _, text := range []string{strings.Repeat("several words ", 20), strings.Repeat("没有空格的句子，", 20), strings.Repeat("unbroken", 20)} {
		lines := wrap(titleFont, text, 100)
		for _, line := range lines {
			if textWidth(titleFont, strings.TrimSpace(line)) > 100 {
				t.Errorf("too wide: %s", line)
			}
		}
		if strings.Join(lines, "") != text {
			t.Errorf("wrapped: %q", lines)
		}
	}
	if got := textWidth(textFont, "一致"); math.Abs(float64(got-2*textFont.Size)) > 0.1 {
		t.Errorf("two Chinese characters are %v points wide", got)
	}
}
