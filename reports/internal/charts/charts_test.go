package charts_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"quorumlab/reports/internal/charts"
)

// checkXML returns an error unless the data is well-formed XML.
func checkXML(svg []byte) error {
	decoder := xml.NewDecoder(bytes.NewReader(svg))
	for {
		if _, err := decoder.Token(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func TestUndrawablePointsAreOmitted(t *testing.T) {
	undrawable := []charts.Point{
		{X: math.NaN(), Y: 1}, {X: 1, Y: math.Inf(1)}, {X: 0, Y: 1}, {X: -1, Y: 1}, {X: 1, Y: 0}, {X: 1, Y: -3},
	}
	for name, panel := range map[string]charts.Panel{
		"no series":      {Title: "a"},
		"empty series":   {Title: "a", Series: []charts.Series{{Name: "x"}}},
		"nothing finite": {Title: "a", LogX: true, LogY: true, Series: []charts.Series{{Points: undrawable}}},
		"a single point": {
			Title: "a", LogX: true, LogY: true, Bands: []charts.Band{{From: 0, To: 5}, {From: 9, To: 3}},
			Series: []charts.Series{{Points: append(undrawable, charts.Point{X: 7, Y: 7}), IsScatter: true}},
		},
	} {
		panel.EmptyText = "nothing to show"
		svg := charts.Draw([]charts.Panel{panel}, 2, 300, 200)
		if err := checkXML(svg); err != nil {
			t.Errorf("%s: not well-formed: %v", name, err)
		}
		empty := strings.Contains(string(svg), "nothing to show")
		if want := name != "a single point"; empty != want {
			t.Errorf("%s: says that there is nothing to show: %v, want %v", name, empty, want)
		}
	}
}

func TestTheSamePanelsGiveTheSameBytes(t *testing.T) {
	panels := []charts.Panel{
		{Title: "a", HasLegend: true, Bands: []charts.Band{{From: 1, To: 2}}, Series: []charts.Series{
			{Name: "x", Style: 1, IsStepped: true, Points: []charts.Point{{X: 0, Y: 1}, {X: 3, Y: 2}}},
			{Name: "y", Style: 2, IsScatter: true, Points: []charts.Point{{X: 1, Y: 1}}},
		}},
		{Title: "b", LogX: true, Categories: []string{"p", "q"}, Series: []charts.Series{{Points: []charts.Point{{X: 5, Y: 1}, {X: 50, Y: 0}}}}},
		{Title: "c"},
	}
	first, second := charts.Draw(panels, 2, 300, 200), charts.Draw(panels, 2, 300, 200)
	if !bytes.Equal(first, second) {
		t.Error("two drawings differ")
	}
	if !bytes.Contains(first, []byte(",sans-serif;")) {
		t.Error("the SVG names no font that every system has")
	}
}
