package tui

import "quorumlab/protocols/i18n"

// panel is one of the seven parts of the debugger's screen. Its value is the number key that the
// user presses to focus that part.
type panel int

// These are the panels of the terminal debugger's screen. In order, they show the pending events,
// the space-time diagram, the details of a step or an event, the fields that a step changed, the
// client history, the verdicts on the properties, and the nodes' states.
const (
	panelInbox panel = iota + 1
	panelDiagram
	panelInspector
	panelChanges
	panelHistory
	panelVerdicts
	panelNodes
)

// panelNames maps each panel of the screen to the last part of the ID under which its title is
// stored in the translation catalog.
var panelNames = map[panel]string{
	panelInbox: "inbox", panelDiagram: "diagram", panelInspector: "inspector", panelChanges: "changes",
	panelHistory: "history", panelVerdicts: "verdicts", panelNodes: "nodes",
}

// title returns the translatable heading of this panel of the screen.
func (p panel) title() i18n.Message { return i18n.New("terminal.panel." + panelNames[p]) }

// Sizes, in characters, that determine how the screen is divided into panels.
const (
	// A screen of at least this size shows two panels, and a smaller one only the focused panel.
	minTwoPanelWidth, minTwoPanelHeight = 80, 24
	// A screen of at least this size shows five panels.
	minFivePanelWidth, minFivePanelHeight = 120, 36
	// A screen with fewer lines than this has no room for the simple layout.
	minSimpleHeight = 16
	// fixedLines counts the lines outside the panels: the status line, the progress bar, the line
	// of verdicts and the footer.
	fixedLines = 4
)

// box is the area of the screen that a panel fills. Its height does not include the title line above it.
type box struct {
	panel         panel
	width, height int
}

// layout is the division of the terminal debugger's screen into boxes for panels. Boxes of the full
// width come first, with two columns of boxes below them.
type layout struct {
	fullWidth, left, right []box
	bodyHeight             int  // bodyHeight is the total height of the boxes with their titles.
	narrationHeight        int  // narrationHeight is the number of lines for commentary below the boxes.
	hasScrubber            bool // hasScrubber is true if the progress bar is shown.
	// isSimple is true in the simplified view for lessons, as opposed to the full debugger.
	isSimple bool
}

// minDiagramHeight is the fewest lines, including the title, in which the space-time diagram is
// drawn. It applies to the simplified layout for lessons, where that diagram is below a drawing of
// the nodes. With less room, the diagram is left out.
const minDiagramHeight = 3

// newSimpleLayout divides the terminal for the simplified view in which lessons open. From top to
// bottom, the view has the picture of the nodes, the panel lowerPanel, and the lesson's text.
// pictureHeight and textHeight are the numbers of lines that the picture and the text need. If
// space is short, lowerPanel shrinks or disappears first.
func newSimpleLayout(width, height, pictureHeight, textHeight int, lowerPanel panel) layout {
	const minTextHeight = 4     // Most captions fit into this, so that the panels rarely change their size.
	room := height - fixedLines // The border above the text takes the place of the progress bar.
	picture := min(pictureHeight, room/2)
	l := layout{isSimple: true, narrationHeight: min(max(textHeight, minTextHeight), room-picture-1)}
	if textHeight == 0 {
		l.narrationHeight = 0
	}
	l.fullWidth = []box{{panelNodes, width, picture}}
	if rest := room - picture - 1 - l.narrationHeight; rest >= minDiagramHeight {
		l.fullWidth = append(l.fullWidth, box{lowerPanel, width, rest - 1})
	} else {
		l.narrationHeight += rest
	}
	l.bodyHeight = room - l.narrationHeight
	return l
}

// makeRoom gives the lower panel of a simple layout the given height, if it can. The room comes from the lines that the text
// does not need, and then from the picture, which disappears.
func (l *layout) makeRoom(height, textHeight int) {
	picture, room := l.fullWidth[0], l.bodyHeight+l.narrationHeight
	l.narrationHeight = min(l.narrationHeight, textHeight)
	l.bodyHeight = room - l.narrationHeight
	l.fullWidth = []box{picture, {panelDiagram, picture.width, l.bodyHeight - picture.height - 2}}
	if l.fullWidth[1].height < height {
		l.fullWidth = []box{{panelDiagram, picture.width, l.bodyHeight - 1}}
	}
}

// newLayout divides a screen of width by height characters into panels. The table of node states,
// which has summaryHeight lines, is at the top, and lowerPanel is shown below it. If the screen is
// small or maximized is true, only focusedPanel is shown. The text below the panels wants textHeight
// lines, and gets up to half of the screen.
func newLayout(width, height, summaryHeight, textHeight int, focusedPanel, lowerPanel panel, maximized bool) layout {
	l := layout{narrationHeight: 3, hasScrubber: true}
	if height < minTwoPanelHeight {
		l.narrationHeight = 2
	}
	l.narrationHeight = max(l.narrationHeight, min(textHeight, (height-fixedLines)/2))
	l.bodyHeight = height - fixedLines - l.narrationHeight
	if height < 12 { // A tiny screen does without narration and scrubber.
		l.narrationHeight, l.hasScrubber, l.bodyHeight = 0, false, height-3
	}
	l.bodyHeight = max(l.bodyHeight, 2)
	if maximized || width < minTwoPanelWidth || height < minTwoPanelHeight {
		l.fullWidth = []box{{focusedPanel, width, l.bodyHeight - 1}}
		return l
	}
	l.fullWidth = []box{{panelNodes, width, min(summaryHeight, max(l.bodyHeight-7, l.bodyHeight/2))}}
	rest := l.bodyHeight - l.fullWidth[0].height - 1
	if width < minFivePanelWidth || height < minFivePanelHeight {
		l.fullWidth = append(l.fullWidth, box{lowerPanel, width, rest - 1})
		return l
	}
	if lowerPanel == panelDiagram || lowerPanel == panelHistory || lowerPanel == panelInbox { // These three have boxes of their own.
		lowerPanel = panelVerdicts
	}
	left, upper := width*3/5, rest*3/5
	l.left = []box{{panelDiagram, left, upper - 1}, {panelHistory, left, rest - upper - 1}}
	l.right = []box{{panelInbox, width - left - 1, rest/2 - 1}, {lowerPanel, width - left - 1, rest - rest/2 - 1}}
	return l
}
