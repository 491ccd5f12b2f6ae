package tui

import (
	"cmp"
	"fmt"
	"html"
	"os"
	"strings"
	"testing"

	"quorumlab/scenarios/stepper"
)

// TestReadmePicture checks that the README's picture of the replay is what the stepper shows.
func TestReadmePicture(t *testing.T) {
	const file = "stepper.svg"
	s := showPlayground(t, stepper.DefaultPlayground()).press(keysToStaleRead...)
	picture := drawTerminal(s.Screen(), s.width)
	if *update {
		if err := os.WriteFile(file, []byte(picture), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if kept, err := os.ReadFile(file); string(kept) != picture {
		t.Errorf("%s is out of date (%v); go test ./tui -update rewrites it", file, err)
	}
}

// drawTerminal returns an SVG image of lines of text with colour codes. Each word has its own place, so that the columns do not
// depend on the reader's fonts.
func drawTerminal(lines []string, columns int) string {
	const columnWidth, lineHeight, margin = 9, 18, 12
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="Menlo, Consolas, 'DejaVu Sans Mono', monospace"`,
		columns*columnWidth+2*margin, len(lines)*lineHeight+2*margin)
	svg.WriteString(` font-size="15" fill="#ddd">` + "\n" + `<rect width="100%" height="100%" rx="6" fill="#1b1d21"/>` + "\n")
	for row, line := range lines {
		codes := append([]string{""}, colourCodes.FindAllString(line, -1)...)
		column := 0
		for i, text := range colourCodes.Split(line, -1) {
			attributes, background := attributesOf(codes[i])
			if background != "" {
				fmt.Fprintf(&svg, `<rect x="%d" y="%d" width="%d" height="%d" fill="%s"/>`, margin+column*columnWidth, margin+row*lineHeight,
					Columns(text)*columnWidth, lineHeight, background)
			}
			for word := range strings.SplitAfterSeq(text, " ") {
				if trimmed := strings.TrimSpace(word); trimmed != "" {
					fmt.Fprintf(&svg, `<text x="%d" y="%d" textLength="%d"%s>%s</text>`, margin+column*columnWidth, margin+(row+1)*lineHeight-4,
						Columns(trimmed)*columnWidth, attributes, html.EscapeString(trimmed))
				}
				column += Columns(word)
			}
		}
		svg.WriteString("\n")
	}
	return svg.String() + "</svg>\n"
}

// attributesOf returns the SVG attributes for a terminal's code that sets the style of text, and the colour behind reversed text.
func attributesOf(code string) (attributes, background string) {
	styles, colour, hasColour := strings.Cut(strings.Trim(code, "\x1b[m"), "38;2;")
	if hasColour {
		colour = fmt.Sprintf("rgb(%s)", strings.Join(strings.Split(colour, ";")[:3], ","))
	}
	for style := range strings.SplitSeq(styles, ";") {
		attributes += map[string]string{"1": ` font-weight="bold"`, "2": ` opacity="0.6"`}[style]
		if style == "7" {
			colour, background = "#1b1d21", cmp.Or(colour, "#ddd")
		}
	}
	if colour != "" {
		attributes += fmt.Sprintf(` fill="%s"`, colour)
	}
	return attributes, background
}
