package tui

import (
	"cmp"
	"context"
	"fmt"
	"html"
	"io"
	"regexp"
	"strings"

	"quorumlab/scenarios/stepper"
)

// The size of one character in the SVG image, in pixels.
const cellWidth, cellHeight = 9, 19

// styledRun matches an optional colour code together with the text up to the next one.
var styledRun = regexp.MustCompile(`(?:\x1b\[([0-9;]*)m)?([^\x1b]*)`)

// trueColour matches the part of a colour code that sets the foreground to a 24-bit colour.
var trueColour = regexp.MustCompile(`38;2;(\d+);(\d+);(\d+)`)

// WriteSVG writes a screenshot of the terminal debugger, 80 by 24 characters, as an SVG image. The
// options say which scenario and step it shows.
func WriteSVG(ctx context.Context, w io.Writer, options Options) error {
	m := NewModel(ctx, options)
	stepper.RunTasks(m.controller.Open(options.Run, options.Step))
	if err := cmp.Or(m.controller.Err, ctx.Err()); err != nil {
		return err
	}
	fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="DejaVu Sans Mono,Menlo,Consolas,monospace" font-size="15">`+
		`<rect width="100%%" height="100%%" rx="8" fill="#14161a"/>`+"\n", (m.width+2)*cellWidth, (m.height+1)*cellHeight)
	for row, line := range m.Screen() {
		x, y := cellWidth, (row+1)*cellHeight+4
		for _, piece := range styledRun.FindAllStringSubmatch(line, -1) {
			codes, text := ";"+trueColour.ReplaceAllString(piece[1], "")+";", piece[2]
			colour, weight, width := "#e7e9ee", "normal", Columns(text)*cellWidth
			if rgb := trueColour.FindStringSubmatch(piece[1]); rgb != nil {
				colour = "rgb(" + strings.Join(rgb[1:], ",") + ")"
			}
			if strings.Contains(codes, ";1;") {
				weight = "bold"
			}
			if strings.Contains(codes, ";7;") { // Inverted colours mark the selection.
				fmt.Fprintf(w, `<rect x="%d" y="%d" width="%d" height="%d" fill="#2b4a63"/>`, x, y-14, width, cellHeight)
			}
			if text = strings.TrimRight(text, " "); text != "" {
				fmt.Fprintf(w, `<text x="%d" y="%d" textLength="%d" fill="%s" font-weight="%s">%s</text>`,
					x, y, Columns(text)*cellWidth, colour, weight, strings.ReplaceAll(html.EscapeString(text), " ", "\u00a0"))
			}
			x += width
		}
		fmt.Fprintln(w)
	}
	_, err := fmt.Fprintln(w, "</svg>")
	return err
}
