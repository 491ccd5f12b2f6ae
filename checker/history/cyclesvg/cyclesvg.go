// Package cyclesvg draws a dependency cycle of transactions as an SVG picture.
package cyclesvg

import (
	"fmt"
	"io"
	"strings"
	"unicode"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// These limits keep the picture readable.
const (
	// txnsMax is the largest number of transactions that are drawn.
	txnsMax = 12
	// microOpsMax is the largest number of a transaction's reads and writes that are listed, apart
	// from those on the keys of the cycle.
	microOpsMax = 6
	// elementsMax is the largest number of elements of a list that are shown.
	elementsMax = 8
)

// The dimensions of the picture, in pixels.
const (
	margin      = 20
	boxLeft     = 70
	padding     = 10
	lineHeight  = 20
	columnWidth = 9
	arrowLength = 56
	arrowLeft   = boxLeft + 30
)

// picture collects the elements of an SVG document from top to bottom.
type picture struct {
	body strings.Builder
	// bottom and right are the largest coordinates that are in use.
	bottom, right int
}

// Write draws the cycle of a result, which must have one. The transactions are boxes from top to
// bottom, and the last dependency leads back to the first. locate is as in history.Options, but
// must not be nil. text renders a message.
func Write(w io.Writer, result *history.Result, model history.Model, locate func(id int) i18n.Message, text func(i18n.Message) string) error {
	p := &picture{bottom: margin}
	cycle := result.Cycle
	p.addText(margin, p.bottom+lineHeight/2, `font-weight="bold"`, text(i18n.New("history.picture.title", "Count", len(cycle))))
	p.bottom += lineHeight + padding
	top := p.bottom + lineHeight
	for i, d := range cycle {
		switch {
		case len(cycle) <= txnsMax || i < txnsMax-2 || i == len(cycle)-1:
			previous := cycle[(i+len(cycle)-1)%len(cycle)]
			txn := &result.Counterexample[i]
			heading := text(txn.DescribeTxn(locate(txn.ID))) + ": " + string(txn.Outcome)
			p.addBox(describeTxn(heading, txn, model, previous.Key, d.Key))
		case i == txnsMax-2:
			p.addBox([]string{text(i18n.New("history.picture.more", "Count", len(cycle)-txnsMax+1))})
			d = cycle[len(cycle)-2]
		default:
			continue
		}
		label := text(i18n.New("history.picture."+d.Kind, "First", fmt.Sprint("T", d.From), "Second", fmt.Sprint("T", d.To), "Key", d.Key, "Value", d.Value))
		path := fmt.Sprintf("M%d %d v%d", arrowLeft, p.bottom, arrowLength)
		if i == len(cycle)-1 {
			path = fmt.Sprintf("M%d %d v%d H%d V%d H%d", arrowLeft, p.bottom, arrowLength-padding, margin, top, boxLeft)
		}
		p.addArrow(path, d.Kind, label)
	}
	_, err := fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="monospace" font-size="14">
<marker id="head" viewBox="0 0 10 10" refX="10" refY="5" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0 L10 5 L0 10 z" fill="#333"/></marker>
<rect width="100%%" height="100%%" fill="white"/>
%s</svg>
`, p.right+margin, p.bottom+padding, p.body.String())
	return err
}

// describeTxn returns the lines of a transaction's box, in Elle's notation. Reads and writes of the
// keys of its two dependencies are never left out.
func describeTxn(heading string, txn *history.Operation, model history.Model, inKey, outKey string) []string {
	lines := []string{heading}
	for _, step := range txn.MicroOps {
		out := step.Out
		if len(out) > elementsMax {
			out = append([]string{"…"}, out[len(out)-elementsMax:]...)
		}
		var line string
		switch isRegister := model.Name == "rw-register"; {
		case len(txn.MicroOps) > microOpsMax && step.Key != inKey && step.Key != outKey:
			line = "…"
		case !step.Read && isRegister:
			line = fmt.Sprintf("w %s %s", step.Key, step.In)
		case !step.Read:
			line = fmt.Sprintf("append %s %s", step.Key, step.In)
		case txn.Outcome != history.OK:
			line = fmt.Sprintf("r %s ?", step.Key)
		case isRegister && len(out) == 0:
			line = fmt.Sprintf("r %s nil", step.Key)
		case isRegister:
			line = fmt.Sprintf("r %s %s", step.Key, out[0])
		default:
			line = fmt.Sprintf("r %s %v", step.Key, out)
		}
		if line != "…" || lines[len(lines)-1] != line {
			lines = append(lines, line)
		}
	}
	return lines
}

// addBox adds a box with the given lines, of which the first is its heading.
func (p *picture) addBox(lines []string) {
	width, height := 0, len(lines)*lineHeight+padding
	for _, line := range lines {
		width = max(width, textWidth(line))
	}
	fmt.Fprintf(&p.body, `<rect x="%d" y="%d" width="%d" height="%d" rx="4" fill="#f4f4f4" stroke="#333"/>`+"\n", boxLeft, p.bottom, width+2*padding, height)
	style := `font-weight="bold"`
	for i, line := range lines {
		p.addText(boxLeft+padding, p.bottom+(i+1)*lineHeight, style, line)
		style = ""
	}
	p.bottom += height
}

// addArrow adds an arrow along the given path, with a label. Its color shows the kind of dependency.
func (p *picture) addArrow(path, kind, label string) {
	color := "#555"
	switch kind {
	case "ww":
		color = "#1b7837"
	case "wr":
		color = "#2166ac"
	case "rw":
		color = "#b2182b"
	}
	fmt.Fprintf(&p.body, `<path d="%s" fill="none" stroke="%s" stroke-width="2" marker-end="url(#head)"/>`+"\n", path, color)
	p.addText(arrowLeft+padding, p.bottom+arrowLength/2+4, `fill="`+color+`"`, label)
	p.bottom += arrowLength
}

// addText adds one line of text with the given attributes.
func (p *picture) addText(x, y int, attributes, line string) {
	line = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' ' // XML does not allow most control characters.
		}
		return r
	}, line)
	escaped := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(line)
	fmt.Fprintf(&p.body, `<text x="%d" y="%d" %s>%s</text>`+"\n", x, y, attributes, escaped)
	p.right = max(p.right, x+textWidth(line))
}

// textWidth estimates the width of a line. Chinese characters take two columns.
func textWidth(line string) int {
	columns := 0
	for _, r := range line {
		if columns++; unicode.Is(unicode.Han, r) {
			columns++
		}
	}
	return columns * columnWidth
}
