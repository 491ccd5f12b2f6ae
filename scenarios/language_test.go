package scenarios_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"quorumlab/scenarios/runner"
)

// The example scenario in the documentation of package spec must meet its own expectations.
func TestLanguageInAMinute(t *testing.T) {
	doc, err := os.ReadFile("spec/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(doc), "// # The language in a minute\n//\n")
	block, _, ended := strings.Cut(section, "//\n")
	if !found || !ended {
		t.Fatal("doc.go teaches no scenario")
	}
	lab := newLab(t)
	scenario := parseScenario(t, lab, strings.ReplaceAll(block, "//\t", ""))
	report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if len(report.Runs) != 2 {
		t.Errorf("%d runs", len(report.Runs))
	}
	for _, v := range report.Verdicts {
		if !v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
}
