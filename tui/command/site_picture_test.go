package command

import (
	"fmt"
	"html"
	"os"
	"regexp"
	"slices"
	"strings"
)

// stagePicture is the picture of a lesson in the README.
const stagePicture = "../../reports/site/stage.svg"

// stageFrame is what the stage shows at one stop of a lesson.
type stageFrame struct{ Caption, SVG string }

// showsReadmePicture copies the stage at each stop of a lesson. With -update it writes the README's picture.
// Otherwise it compares the words in that picture, since their places depend on the machine's fonts.
func showsReadmePicture(b *browser) {
	script, err := os.ReadFile("testdata/stage.js")
	if err != nil {
		b.t.Fatal(err)
	}
	const width, height = 1000, 640
	b.screen(width, height, false, "screen")
	defer b.screen(1366, 768, false, "screen")
	b.goTo("#scenario=raft-log-repair&seed=1")
	frames := await[[]stageFrame](b, "const frames = [];\n"+string(script)+"return frames;")
	top, bottom := ask[int](b, `return byId("picture").offsetTop`), ask[int](b, `return byId("controls").offsetTop`)
	picture := animateFrames(frames, fmt.Sprintf("0 %d %d %d", top, width, bottom-top))
	if *update {
		if err := os.WriteFile(stagePicture, []byte(picture), 0o666); err != nil {
			b.t.Fatal(err)
		}
	}
	kept, err := os.ReadFile(stagePicture)
	titles := regexp.MustCompile(`<desc>.*?</desc>`)
	if err != nil || len(frames) < 5 || !slices.Equal(titles.FindAllString(string(kept), -1), titles.FindAllString(picture, -1)) {
		b.t.Errorf("%s is not what the stage shows (%v): go test ./tui/command -run InABrowser/picture_in -update", stagePicture, err)
	}
}

// animateFrames returns an SVG image that shows the frames in a loop, or only the last if the reader wants no motion.
func animateFrames(frames []stageFrame, viewBox string) string {
	const secondsPerFrame = 6
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="%s" font-family="system-ui, sans-serif" text-anchor="middle">
<style>text { dominant-baseline: central }
.frame { visibility: hidden; animation: show %ds step-end infinite }
@keyframes show { 0%% { visibility: visible } %.3f%% { visibility: hidden } }
@media (prefers-reduced-motion: reduce) { .frame { animation: none } .frame:last-of-type { visibility: visible } }</style>
<rect width="2000" height="2000" fill="#fff"/>
`, viewBox, secondsPerFrame*len(frames), 100/float64(len(frames)))
	for i, frame := range frames {
		fmt.Fprintf(&svg, `<g class="frame" style="animation-delay: %ds"><desc>%s</desc>`+"\n%s</g>\n", secondsPerFrame*(i-len(frames)), html.EscapeString(frame.Caption), frame.SVG)
	}
	return svg.String() + "</svg>\n"
}
