package tui

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	tea "charm.land/bubbletea/v2"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/stepper"
)

// brokenRegister is a counterexample for a register of which each server keeps its own copy.
var brokenRegister = explore.Trace{
	Version: explore.TraceVersion, Model: "register-single", Property: "linearizable", Steps: []string{
		"client 3 → server 1: Put(3, B)", "server 1 → client 3: PutOk(3)",
		"client 3 → server 0: Get(6)", "server 0 → client 3: GetOk(6, nothing)",
	},
}

// showModel opens brokenRegister on a screen of the given size.
func showModel(t *testing.T, width, height int) *screen {
	t.Helper()
	var subject *stepper.Source
	for _, entry := range reference.All() {
		if entry.Name != brokenRegister.Model {
			continue
		}
		model, values, err := entry.Build(map[string]string{"servers": "2"})
		if err != nil {
			t.Fatal(err)
		}
		run := brokenRegister
		run.Parameters = values
		if subject, err = stepper.NewModelSource(nil, model, &run); err != nil {
			t.Fatal(err)
		}
	}
	s := &screen{t, NewModel(context.Background(), Options{
		Source: subject,
		ReopenCommand: func(t *stepper.Tree) string {
			return fmt.Sprint("again ", t.Branch().Run.Name, " ", t.Origin().Step)
		},
	})}
	s.send(tea.WindowSizeMsg{Width: width, Height: height})
	s.run(s.open())
	return s
}

// TestModelWithoutNodes checks that the usual keys step through, branch from and export the run of
// an abstract model.
func TestModelWithoutNodes(t *testing.T) {
	s := showModel(t, 80, 24)
	s.press("v")
	s.says(`<playground.verdict.inconsistent>`)
	s.shows("4/4")
	s.says(`\[2\] <terminal.panel.diagram>`) // and not the last page of a lesson
	for key, want := range map[string]string{
		"3": "server 0 → client 3", "4": "~ client 3: \"waits for 6\" → done", "6": s.render(verdict.PropertyName("linearizable")),
	} {
		s.press(key).shows(want)
	}
	s.press("left", "left", "1", "enter") // the first is another than what was taken
	s.says(`<stepper.branch.default-name Number=1>`)
	s.shows("client 2 → server 0: Put(2, A)")
	s.press("z").shows("2/4")
	s.press("ctrl+r").shows("3/3")
	s.press("b").says(`check  <stepper.branch.steps Count=4>, <stepper.branch.violates>`)
	s.press("esc", "/", "PutOk", "enter").says(`<terminal.panel.filtered-diagram Query=PutOk Count=1>`)
	file := filepath.Join(t.TempDir(), "branch.json")
	s.press("esc", "e", "1").overlay.(*prompt).input.SetValue(file)
	s.press("enter").says(`<terminal.export.written>`)
	data, err := os.ReadFile(file)
	if err != nil || !explore.HasTraceHeader(string(data)) {
		t.Errorf("saved: %v", err)
	}
	if s.press("q"); s.exitText != "again check 2" {
		t.Errorf("it ends with %q", s.exitText)
	}
}

// TestModelScreens compares screens with the golden ones.
func TestModelScreens(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 40}, {60, 20}} {
		showModel(t, size[0], size[1]).press("v", "left").golden(fmt.Sprintf("model_%dx%d", size[0], size[1]))
	}
}
