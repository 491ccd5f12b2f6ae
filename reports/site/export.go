package site

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"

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

// MaxExportedSteps is the maximum number of steps of a run that are exported, unless
// ExportOptions.To is set together with ExportOptions.From.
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

// title returns the heading of an export: the names of the scenario and the run, and the seed.
func (e *excerpt) title() string {
	return e.render(i18n.List(i18n.Plain(e.tree.Scenario.Name), e.tree.Branch().Title(), e.tree.Describe()))
}

// writePage writes a self-contained web page for stepping through the exported steps. It stores
// what is shown at each step as a patch to the previous step.
func (e *excerpt) writePage(w io.Writer) error {
	c := stepper.NewController(context.Background(), stepper.Config{Source: e.tree.Source, Render: e.render})
	c.OpenTree(e.tree)
	views := viewBuilder{controller: c, lang: e.Lang, withFullState: true, isExport: true}
	recording := struct {
		Labels  Labels `json:"labels"`
		First   int    `json:"first"`
		At      int    `json:"at"`
		Rows    []Row  `json:"rows"`
		Patches []any  `json:"patches"`
	}{Labels: newLabels(e.tree.Lab, e.Lang), First: e.From, At: e.At, Rows: views.rows(e.From, e.To)}
	if e.From == 1 {
		recording.First = 0 // Step 0 shows the introduction.
	}
	var previousJSON any
	for step := recording.First; step <= e.To; step++ {
		stepper.RunTasks(c.Do(stepper.Command{Name: stepper.GoToStep, Number: step}))
		view := views.view()
		views.previous = view
		if step == e.At && !e.Reason.IsZero() {
			view.Violations = []string{e.render(e.Reason)}
		}
		var viewJSON any
		data, err := json.Marshal(view)
		if err == nil {
			err = json.Unmarshal(data, &viewJSON)
		}
		if err != nil {
			return err
		}
		recording.Patches, previousJSON = append(recording.Patches, makePatch(previousJSON, viewJSON)), viewJSON
	}
	page := StepperPage()
	page.Title, page.Lang, page.Data = e.title(), e.Lang, recording
	return page.Write(w)
}

// makePatch returns a patch that turns before into after, both of which are decoded JSON values.
// The patch is either an array whose only element replaces the whole value, or an object that holds
// a nested patch for each member that differs. Arrays are compared like objects, with their indices
// and "length" as members.
func makePatch(before, after any) any {
	oldMembers, newMembers := jsonMembers(before), jsonMembers(after)
	_, isArray := after.([]any)
	needsRemoval := !isArray && slices.ContainsFunc(slices.Collect(maps.Keys(oldMembers)), func(name string) bool {
		_, kept := newMembers[name]
		return !kept
	})
	if len(oldMembers) == 0 || len(newMembers) == 0 || needsRemoval {
		return []any{after}
	}
	patches := map[string]any{}
	for name, value := range newMembers {
		if old, existed := oldMembers[name]; !existed || !reflect.DeepEqual(old, value) {
			patches[name] = makePatch(old, value)
		}
	}
	return patches
}

// jsonMembers returns the members of a decoded JSON object, or the elements of an array by their
// indices together with "length". For any other value it returns nil.
func jsonMembers(value any) map[string]any {
	array, ok := value.([]any)
	if !ok {
		object, _ := value.(map[string]any)
		return object
	}
	object := map[string]any{"length": len(array)}
	for i, element := range array {
		object[strconv.Itoa(i)] = element
	}
	return object
}
