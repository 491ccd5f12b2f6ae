package tui

import (
	"context"
	"fmt"
	"html"
	"io"
	"regexp"
	"strings"

	"quorumlab/scenarios/stepper"
)

// The size of a character cell in a picture, in pixels.
const cellWidth, cellHeight = 9, 19

// styled matches a piece of a screen: an optional colour sequence, and the text that follows it.
var styled = regexp.MustCompile(`(?:\x1b\[([0-9;]*)m)?([^\x1b]*)`)

var trueColour = regexp.MustCompile(`38;2;(\d+);(\d+);(\d+)`)

// WriteSVG writes the screen that the options open, 80 by 24 characters, as SVG.
func WriteSVG(ctx context.Context, w io.Writer, options Options) error {
	m := NewModel(ctx, options)
	t, err := stepper.NewCheckedTree(ctx, options.Source, options.Run)
	if err != nil {
		return err
	}
	m.opened(t, nil)
	fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="DejaVu Sans Mono,Menlo,Consolas,monospace" font-size="15">`+
		`<rect width="100%%" height="100%%" rx="8" fill="#14161a"/>`+"\n", (m.width+2)*cellWidth, (m.height+1)*cellHeight)
	for row, line := range m.Screen() {
		x, y := cellWidth, (row+1)*cellHeight+4
		for _, piece := range styled.FindAllStringSubmatch(line, -1) {
			codes, text := ";"+trueColour.ReplaceAllString(piece[1], "")+";", piece[2]
			colour, weight, width := "#e7e9ee", "normal", Columns(text)*cellWidth
			if rgb := trueColour.FindStringSubmatch(piece[1]); rgb != nil {
				colour = "rgb(" + strings.Join(rgb[1:], ",") + ")"
			}
			if strings.Contains(codes, ";1;") {
				weight = "bold"
			}
			if strings.Contains(codes, ";7;") { // selected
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
	_, err = fmt.Fprintln(w, "</svg>")
	return err
}
