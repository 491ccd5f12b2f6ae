package site

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/scenarios/stepper"
)

// The functions in this file write to a buffer (see Format.Write), so they ignore write errors.

// hostOf returns the name of the node or client at which a step happened, or "" for a fault of the
// network.
func (e *excerpt) hostOf(row *stepper.Row) string {
	if row.Node == 0 {
		return row.Client
	}
	return e.tree.World().Setup().Name(row.Node)
}

// These are the dimensions, in pixels, of the space-time diagram that is exported as SVG: the width
// of one node's column, the height of a row, and the widths of the columns for times and for
// descriptions.
const laneWidth, rowHeight, timeWidth, labelWidth = 88, 22, 72, 480

// writeDiagram writes the exported part of a run as a space-time diagram in SVG, with a lane for
// each node and client, and time running downward.
func (e *excerpt) writeDiagram(w io.Writer) error {
	lanes := slices.Clone(e.tree.NodeNames())
	for _, row := range e.rows {
		if row.Client != "" && !slices.Contains(lanes, row.Client) {
			lanes = append(lanes, row.Client)
		}
	}
	x := func(host string) int { return timeWidth + laneWidth*slices.Index(lanes, host) + laneWidth/2 }
	y := func(step int) int { return rowHeight * (max(step-e.From, -1) + 2) }
	labels, height := timeWidth+laneWidth*len(lanes), y(e.To+1)
	fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" role="img" width="%d" height="%d" font-family="Menlo,Consolas,monospace" font-size="11" dominant-baseline="central">`+
		`<title>%s</title><marker id="head" refX="14" refY="3" markerWidth="8" markerHeight="6" orient="auto"><path d="M0 0l8 3l-8 3z" fill="#0072B2"/></marker>`+
		`<rect width="100%%" height="100%%" fill="#fff"/>`, labels+labelWidth, height, html.EscapeString(e.title()))
	for _, host := range lanes {
		fmt.Fprintf(w, `<text x="%d" y="12" text-anchor="middle" font-weight="bold">%s</text><path d="M%[1]d %[3]dV%d" stroke="#bbb"/>`, x(host), html.EscapeString(host), rowHeight, height)
	}
	for _, row := range e.rows {
		host, level := e.hostOf(&row), y(row.Step)
		fmt.Fprintf(w, "\n"+`<g class="step"><text x="4" y="%d" fill="#555">%s</text>`, level, stepper.FormatTime(e.tree.Branch().Time(row.Step)))
		if row.Kind == stepper.StepFault || row.Kind == stepper.StepCrash {
			fmt.Fprintf(w, `<rect y="%d" width="100%%" height="%d" fill="#D55E0030"/>`, level-rowHeight/2, rowHeight)
		}
		from, sent := "", level
		if row.Cause > 0 {
			cause := e.tree.Row(row.Cause)
			from, sent = e.hostOf(&cause), y(row.Cause)
		} else if row.From != 0 { // Real nodes do not record which step sent a message.
			from = e.tree.World().Setup().Name(row.From)
		}
		if from != host && slices.Contains(lanes, from) && slices.Contains(lanes, host) {
			fmt.Fprintf(w, `<path d="M%d %dL%d %d" stroke="#0072B2" marker-end="url(#head)"/>`, x(from), sent, x(host), level)
		}
		if slices.Contains(lanes, host) {
			fmt.Fprintf(w, `<text x="%d" y="%d" text-anchor="middle" font-size="14">%c</text>`, x(host), level, row.Kind.Glyph())
		}
		fmt.Fprintf(w, `<text x="%d" y="%d">%s</text></g>`, labels, level, html.EscapeString(e.render(row.Label)))
	}
	fmt.Fprintln(w, "</svg>")
	return nil
}

// writeShiViz writes a log for ShiViz (Beschastnikh et al., "Debugging Distributed Systems", CACM
// 2016). Each event has a line with its host and vector clock, and a line of text.
func (e *excerpt) writeShiViz(w io.Writer) error {
	latest, after := map[string]map[string]int{}, map[int]map[string]int{} // These hold vector clocks, by host and by step.
	for _, row := range e.rows {
		host := strings.ReplaceAll(e.hostOf(&row), " ", "_")
		if host == "" {
			continue
		}
		clock := map[string]int{}
		maps.Copy(clock, latest[host])
		if row.Kind == stepper.StepReceive || row.Kind == stepper.StepRequest || row.Kind == stepper.StepResponse {
			for other, n := range after[row.Cause] {
				clock[other] = max(clock[other], n)
			}
		}
		clock[host]++
		latest[host], after[row.Step] = clock, clock
		vector, _ := json.Marshal(clock) // This cannot fail, and sorts the keys.
		fmt.Fprintf(w, "%s %s\n%s [%s]\n", host, vector, strings.ReplaceAll(e.render(row.Text), "\n", " "), stepper.FormatTime(e.tree.Branch().Time(row.Step)))
	}
	return nil
}

// The shortest and the longest pause between two lines of an asciicast, in seconds.
const minPause, maxPause = 0.05, 1.5

// writeAsciicast exports a part of a simulated run as a terminal recording for asciinema (asciicast
// v2), with a line for each simulation step. The pause before a line is the simulated time since
// the previous step, clamped to between minPause and maxPause seconds.
func (e *excerpt) writeAsciicast(w io.Writer) error {
	encoder := json.NewEncoder(w)
	err := encoder.Encode(map[string]any{"version": 2, "width": 100, "height": 30, "title": e.title()})
	branch, now := e.tree.Branch(), 0.0
	show := func(pause float64, style int, text string) {
		if now += min(max(pause, minPause), maxPause); err == nil {
			err = encoder.Encode([]any{json.Number(fmt.Sprintf("%.3f", now)), "o", fmt.Sprintf("\x1b[%dm%s\x1b[0m\r\n", style, text)})
		}
	}
	const bold, italic = 1, 3
	colours := map[stepper.StepKind]int{stepper.StepFault: 33, stepper.StepCrash: 33, stepper.StepInvoke: 35, stepper.StepResponse: 35, stepper.StepReceive: 36}
	show(0, bold, e.title())
	stops := branch.Stops()
	for _, row := range e.rows {
		for _, stop := range stops {
			if stop.Step != row.Step-1 {
				continue
			}
			if show(0, italic, "    "+stop.Text); stop.IsQuestion() {
				show(0, italic, "    "+e.render(stop.Explain(0)))
			}
		}
		at := branch.Time(row.Step)
		show((at - branch.Time(row.Step-1)).Seconds(), colours[row.Kind], fmt.Sprintf("%10s %5d  %.81s", stepper.FormatTime(at), row.Step, e.render(row.Text)))
	}
	for _, violated := range branch.Violations() {
		show(0, bold, e.render(violated.Line()))
	}
	return err
}
