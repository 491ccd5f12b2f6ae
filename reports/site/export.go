package site

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Format is a file format, such as a web page or an SVG diagram, to which the steps of a simulated
// run can be exported.
type Format struct {
	// Name is the value of the flag --format.
	Name string
	// Extension is the file name extension, with its dot.
	Extension string

	write func(e *excerpt, w io.Writer) error
}

// Formats returns all file formats to which a run can be exported. The first is the interactive web
// page.
func Formats() []Format {
	return []Format{
		{"html", ".html", (*excerpt).writePage},
		{"svg", ".svg", (*excerpt).writeDiagram},
		{"shiviz", ".shiviz.log", (*excerpt).writeShiViz},
		{"asciicast", ".cast", (*excerpt).writeAsciicast},
	}
}

// Title returns a short, human-readable description of the export format.
func (f Format) Title() i18n.Message { return i18n.New("page.format." + f.Name) }

// MaxExportedSteps is the maximum number of a run's steps that are exported to a file. The limit
// does not apply if both ExportOptions.From and ExportOptions.To are set.
const MaxExportedSteps = 1500

// ExportOptions selects the part of a run that is exported.
type ExportOptions struct {
	// From is the first step to export. If it is 0, the exported steps end at To or, without To,
	// surround At.
	From int
	// To is the last step to export. If it is 0, at most MaxExportedSteps steps are exported.
	To int
	// At is the step at which an exported web page opens. If it is 0, the run's most important step
	// is used, such as its first violation.
	At int
	// Reason, if not empty, is shown as the violation at step At.
	Reason i18n.Message
	// Lang is the code of the reader's language, or "" for English.
	Lang string
}

// excerpt is the part of a run that is being exported to a file: a range of its steps, and the
// export options with their defaults filled in.
type excerpt struct {
	ExportOptions
	tree *stepper.Tree
	rows []stepper.Row
}

// Write exports part of a run in this format. The run is the one that is selected in t, the
// debugger's collection of runs, and its properties must have been checked. Write may move t to
// another step. If it returns an error other than one from w, it has written nothing.
func (f Format) Write(t *stepper.Tree, options ExportOptions, w io.Writer) error {
	if options.To != 0 && options.From > options.To {
		return fmt.Errorf("step %d is after step %d", options.From, options.To)
	}
	e := &excerpt{ExportOptions: options, tree: t}
	e.At = min(cmp.Or(e.At, t.Branch().DecisiveStep()), t.StepCount())
	if e.From == 0 {
		e.From = max(1, min(cmp.Or(e.To, e.At+MaxExportedSteps/4), t.StepCount())-MaxExportedSteps+1)
	}
	e.To = cmp.Or(e.To, e.From+MaxExportedSteps-1)
	if e.rows = t.Rows(e.From, e.To); len(e.rows) == 0 {
		return fmt.Errorf("the run has %d steps, none from %d to %d", t.StepCount(), e.From, e.To)
	}
	e.To = e.From + len(e.rows) - 1
	var content bytes.Buffer
	if err := f.write(e, &content); err != nil {
		return err
	}
	_, err := content.WriteTo(w)
	return err
}

// render returns the text of a message in the reader's language.
func (e *excerpt) render(message i18n.Message) string { return render.In(e.Lang, message) }

// title returns the heading of a file to which part of a simulated run is exported. It holds the
// names of the scenario and the run, and the random seed.
func (e *excerpt) title() string {
	return e.render(i18n.List(i18n.Plain(e.tree.Scenario.Name), e.tree.Branch().Title(), e.tree.Describe()))
}

// writePage writes a self-contained web page on which a reader can step through this excerpt of a
// simulated run.
func (e *excerpt) writePage(w io.Writer) error {
	page := stagePage(pageData{Recording: e.record()})
	page.Title, page.Lang = e.title(), e.Lang
	return page.Write(w)
}

// replayViewsMax limits the views of a page that WriteReplay writes.
const replayViewsMax = 60

// WriteReplay writes a self-contained web page that plays the current run of t, beside the other one if it has one, from
// one request or fault to the next. It opens with the result of the one at the given time, or at the start if that is 0. The run
// must have been checked. WriteReplay moves t.
func WriteReplay(t *stepper.Tree, at time.Duration, lang string, w io.Writer) error {
	e := &excerpt{Lang: lang, tree: t}
	r, moments := e.recordMoments(), t.Moments()
	if next, _ := slices.BinarySearch(moments, at+1); at > 0 && next < len(moments) {
		r.At = t.Branch().StepAt(moments[next])
	}
	page := stagePage(pageData{Recording: r})
	page.Title, page.Lang = e.render(t.Title()), lang
	return page.Write(w)
}
