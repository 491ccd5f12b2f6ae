package tui

// panel is one of the seven parts of the screen.
type panel int

const (
	panelInbox panel = iota + 1
	panelDiagram
	panelInspector
	panelDifference
	panelHistory
	panelVerdicts
	panelNodes
)

var panelNames = map[panel]string{
	panelInbox: "inbox", panelDiagram: "diagram", panelInspector: "inspector", panelDifference: "difference",
	panelHistory: "history", panelVerdicts: "verdicts", panelNodes: "nodes",
}

// The minimum sizes for two panels, and for five.
const (
	twoWidth, twoHeight   = 80, 24
	fiveWidth, fiveHeight = 120, 36
	besideBody            = 4 // status, scrubber, verdicts, hints
)

// box is where a panel is: its lines lie below a title line.
type box struct {
	panel         panel
	width, height int // of the lines, the title not counted
}

// layout is how a screen is divided: boxes over the whole width, and below them two columns.
type layout struct {
	wide, left, right []box
	// body is the height of all boxes, narration the narration's height.
	body, narration int
	scrubber        bool
}

// divide lays out a screen. facts is the number of lines about the nodes, and shown is the
// panel below them. A small or zoomed screen has only the panel with the focus.
func divide(width, height, facts int, focus, shown panel, zoomed bool) layout {
	l := layout{narration: 3, scrubber: true}
	if height < twoHeight {
		l.narration = 2
	}
	l.body = height - besideBody - l.narration
	if height < 12 { // what can be done without goes first
		l.narration, l.scrubber, l.body = 0, false, height-3
	}
	l.body = max(l.body, 2)
	if zoomed || width < twoWidth || height < twoHeight {
		l.wide = []box{{focus, width, l.body - 1}}
		return l
	}
	l.wide = []box{{panelNodes, width, min(facts, l.body-7)}}
	rest := l.body - l.wide[0].height - 1
	if width < fiveWidth || height < fiveHeight {
		l.wide = append(l.wide, box{shown, width, rest - 1})
		return l
	}
	if shown == panelDiagram || shown == panelHistory || shown == panelInbox {
		shown = panelVerdicts
	}
	left, upper := width*3/5, rest*3/5
	l.left = []box{{panelDiagram, left, upper - 1}, {panelHistory, left, rest - upper - 1}}
	l.right = []box{{panelInbox, width - left - 1, rest/2 - 1}, {shown, width - left - 1, rest - rest/2 - 1}}
	return l
}
