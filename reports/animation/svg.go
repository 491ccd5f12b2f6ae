package animation

import (
	_ "embed"
	"fmt"
	"html"
	"slices"
	"strconv"
	"strings"
	"time"
)

// style is the CSS that is the same in the animated SVG images of all runs.
//
//go:embed animation.css
var style string

// svg returns the whole animation as an SVG image. The attributes of its elements describe a still
// picture, and CSS keyframes override them while the animation plays.
func (a *animation) svg() string {
	var keyframes, body strings.Builder
	addGroup := func(name, markup string, intervals ...interval) {
		visibility := ` visibility="hidden"`
		if slices.ContainsFunc(intervals, func(i interval) bool { return i.contains(a.still) }) {
			visibility = ""
		}
		fmt.Fprintf(&keyframes, "@keyframes %s{%s}\n", name, a.visibilityFrames(intervals))
		fmt.Fprintf(&body, "<g class=\"appears\" style=\"animation-name:%s\"%s>%s</g>\n", name, visibility, markup)
	}
	for i, e := range a.elements {
		addGroup(fmt.Sprint("e", i), e.markup, e.intervals...)
	}
	for i, f := range a.flights {
		if f.start == f.end {
			continue
		}
		markup, start, end := a.drawMessage(f)
		var transform string
		if f.contains(a.still) {
			p := start.towards(end, 0.5)
			transform = fmt.Sprintf(` transform="translate(%d %d)"`, round(p.x), round(p.y))
		}
		fmt.Fprintf(&keyframes, "@keyframes p%d{0%%,%s{transform:translate(%dpx,%dpx)}%s,100%%{transform:translate(%dpx,%dpx)}}\n",
			i, a.percent(f.start), round(start.x), round(start.y), a.percent(f.end), round(end.x), round(end.y))
		markup = fmt.Sprintf(`<g class="moves" style="animation-name:p%d"%s>%s</g>`, i, transform, markup)
		addGroup(fmt.Sprint("m", i), markup, f.interval)
	}
	height := round(a.layout.captionTop) + a.captionLines*captionLineHeight + margin
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" role="img">
<title>%[3]s</title>
<style>
%[4]s.appears,.moves{animation-duration:%[5]dms}
%[6]s</style>
<rect x=".5" y=".5" width="%[7]d" height="%[8]d" rx="10" class="page"/>
<path class="rule" d="M0 %[9]dH%[1]d"/>%[10]s
%[11]s
%[12]s</svg>
`, imageWidth, height, html.EscapeString(a.title), style, a.duration.Milliseconds(), keyframes.String(), imageWidth-1, height-1,
		round(a.layout.captionTop), drawText(point{margin, 28}, "name", truncate(a.title, captionColumns-12)), a.drawLinks(), body.String())
}

// visibilityFrames returns the keyframes that make an element visible in the given intervals only.
// Of two keyframes at the same instant, the later one counts.
func (a *animation) visibilityFrames(intervals []interval) string {
	frames := "0%{visibility:hidden}"
	for _, shown := range intervals {
		frames += a.percent(shown.start) + "{visibility:visible}" + a.percent(shown.end) + "{visibility:hidden}"
	}
	return frames
}

// percent formats the time t as a percentage of the animation's length, such as "12.5%", which is
// how CSS keyframes give times.
func (a *animation) percent(t time.Duration) string {
	return strconv.FormatFloat(float64(t*100_000/a.duration)/1000, 'f', -1, 64) + "%"
}
