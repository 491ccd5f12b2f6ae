package site

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strconv"

	"quorumlab/scenarios"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Format is a portable form of a run.
type Format struct {
	Name      string // for --format
	Title     string // for people
	Extension string // of its files, with the dot
	write     func(e *excerpt, w io.Writer) error
}

// Formats returns all formats, the page first.
func Formats() []Format {
	return []Format{
		{"html", "page that replays it in a browser", ".html", (*excerpt).page},
		{"svg", "space-time diagram", ".svg", (*excerpt).diagram},
		{"shiviz", "log for ShiViz", ".shiviz.log", (*excerpt).shiViz},
		{"asciicast", "recording for asciinema", ".cast", (*excerpt).asciicast},
	}
}

// MaxExportedSteps is how many steps of a long run are exported unless others are asked for.
const MaxExportedSteps = 1500

// ExportOptions selects what is exported of a run.
type ExportOptions struct {
	// From and To are the first and the last step. If both are 0, MaxExportedSteps steps around At are taken.
	From, To int
	// At is the step at which a page opens; 0: the decisive one (timeline.Line.DecisiveStep).
	At int
	// Reason, if not "", is shown as a violation at step At.
	Reason string
	Lang   string
}

// excerpt is a stretch of a judged run.
type excerpt struct {
	ExportOptions
	t    *stepper.Tree
	rows []stepper.Row
	say  func(string) string
}

// Write exports a stretch of a timeline's current line, which must be judged. It moves the
// timeline. If it fails it writes nothing.
func (f Format) Write(t *stepper.Tree, cut ExportOptions, w io.Writer) error {
	if cut.To != 0 && cut.From > cut.To {
		return fmt.Errorf("step %d is after step %d", cut.From, cut.To)
	}
	cut.At = min(cmp.Or(cut.At, t.Branch().DecisiveStep()), t.StepCount())
	if cut.From == 0 {
		cut.From = max(1, min(cmp.Or(cut.To, cut.At+MaxExportedSteps/4), t.StepCount())-MaxExportedSteps+1)
	}
	cut.To = cmp.Or(cut.To, cut.From+MaxExportedSteps-1)
	e := &excerpt{cut, t, t.Rows(cut.From, cut.To), scenarios.Phrases(cut.Lang).Say}
	if len(e.rows) == 0 {
		return fmt.Errorf("the run has %d steps, none from %d to %d", t.StepCount(), cut.From, cut.To)
	}
	e.To = e.From + len(e.rows) - 1
	var whole bytes.Buffer
	if err := f.write(e, &whole); err != nil {
		return err
	}
	_, err := whole.WriteTo(w)
	return err
}

// title names the run.
func (e *excerpt) title() string {
	return fmt.Sprintf("%s, %s, %s", e.t.Scenario.Name, e.t.Branch().Name, render.English(e.t.Describe()))
}

// page writes the stepper with a view of every step, each as a patch to the one before.
func (e *excerpt) page(w io.Writer) error {
	s := &Session{lab: e.t.Lab, t: e.t, lang: e.Lang, say: e.say, whole: true}
	recording := struct {
		Words   Words `json:"words"`
		First   int   `json:"first"`
		At      int   `json:"at"`
		Rows    []Row `json:"rows"`
		Patches []any `json:"patches"`
	}{Words: s.words(), First: e.From, At: e.At, Rows: s.rows(e.From, e.To)}
	if e.From == 1 {
		recording.First = 0 // the introduction
	}
	var before any
	for step := recording.First; step <= e.To; step++ {
		e.t.GoToStep(step)
		view := s.view()
		s.before = view
		if reason := e.say(e.Reason); step == e.At && reason != "" {
			view.Reasons = []string{reason}
		}
		var now any
		data, err := json.Marshal(view)
		if err == nil {
			err = json.Unmarshal(data, &now)
		}
		if err != nil {
			return err
		}
		recording.Patches, before = append(recording.Patches, patch(before, now)), now
	}
	page := StepperPage()
	page.Title, page.Lang, page.Data = e.title(), e.Lang, recording
	return page.Write(w)
}

// patch returns what turns one JSON value into another: a list that holds the new value, or an
// object with patches for the members that differ. Arrays count as objects with a length, as in
// JavaScript. Views omit no members, so none ever has to be removed.
func patch(before, after any) any {
	was, is := members(before), members(after)
	if len(was) == 0 || len(is) == 0 {
		return []any{after}
	}
	changes := map[string]any{}
	for name, value := range is {
		if old, had := was[name]; !had || !reflect.DeepEqual(old, value) {
			changes[name] = patch(old, value)
		}
	}
	return changes
}

func members(value any) map[string]any {
	list, is := value.([]any)
	if !is {
		object, _ := value.(map[string]any)
		return object
	}
	object := map[string]any{"length": len(list)}
	for i, element := range list {
		object[strconv.Itoa(i)] = element
	}
	return object
}
