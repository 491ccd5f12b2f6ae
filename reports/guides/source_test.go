package guides_test

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/checker/effort"
	"quorumlab/reports/guides"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/spec"
)

// Each function that a built-in lesson lists is declared in its file, and its URL leads to a page and an anchor.
func TestLessonsLeadToCode(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	var lessons []*spec.Scenario
	for _, name := range lab.BuiltinNames() {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			t.Fatal(err)
		}
		lessons = append(lessons, scenario)
	}
	pages, err := guides.Pages(os.DirFS("../.."), lessons)
	if err != nil {
		t.Fatal(err)
	}
	if err := guides.CheckCode(pages, lessons); err != nil {
		t.Error(err)
	}
}

func TestAnchors(t *testing.T) {
	source := fstest.MapFS{
		"README.md": {},
		"a/a.go":    {Data: []byte("package a\n\n// f is <b>.\nfunc f() {}\n\nfunc (l *List[T]) add() {}\n\n// func gone() {}\n")},
	}
	for _, c := range []struct {
		file, function string
		shown          string // or "" if the function must be refused
	}{
		{"a/a.go", "f", "id=\"f\">// f is &lt;b&gt;.\nfunc f() {}</span>"},
		{"a/a.go", "List.add", `id="List.add">func (l *List[T]) add() {}</span>`},
		{"a/a.go", "add", ""},
		{"a/a.go", "gone", ""},
		{"a/b.go", "f", ""},
	} {
		heading := spec.Heading{Code: []spec.Function{{File: c.file, Function: c.function}}}
		lessons := []*spec.Scenario{{Heading: heading}}
		pages, err := guides.Pages(source, lessons)
		if err != nil {
			t.Fatal(err)
		}
		if err := guides.CheckCode(pages, lessons); (err != nil) != (c.shown == "") {
			t.Errorf("%s %s: the error is %v", c.file, c.function, err)
		}
		if !strings.Contains(string(pages["docs/a/a.go.html"]), c.shown) {
			t.Errorf("the page lacks %q", c.shown)
		}
	}
}
