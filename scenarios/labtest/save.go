package labtest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// folderOf returns where rapid leaves the failures of a test.
func folderOf(test string) string {
	safe := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_' {
			return r
		}
		return '_'
	}, test)
	return filepath.Join("testdata", "rapid", safe)
}

func (c *checks) scenarioFile() string { return filepath.Join(c.folder, "smallest.yaml") }

func (c *checks) traceFile() string { return filepath.Join(c.folder, "smallest.trace.jsonl") }

// save further shrinks the failure that rapid leaves, removing what rapid cannot, and
// writes its scenario, in the form of those in scenarios/regressions, and the trace of its
// run.
func (c *checks) save(test string) error {
	if err := os.MkdirAll(c.folder, 0o755); err != nil {
		return err
	}
	f := c.failed
	if shrunk, err := c.lab.Shrink(context.Background(), *f, nil); err == nil { // only a violation can be shrunk
		f = &shrunk.Failure
	}
	var head, trace bytes.Buffer
	fmt.Fprintf(&head, "# failed: %s\n", f.Property)
	if f.Mutant != "" {
		fmt.Fprintf(&head, "# mutant: %s\n", f.Mutant)
	}
	fmt.Fprintf(&head, "# seed: %d\n#\n# %s\n# Found by %s.\n", f.Seed, render.English(f.Detail), test)
	fmt.Fprintf(&head, "# Its trace is %s", c.traceFile())
	if files, _ := filepath.Glob(filepath.Join(c.folder, "*.fail")); files != nil { // their names sort by time
		fmt.Fprintf(&head, ", rapid's file of the failure %s", files[len(files)-1])
	}
	fmt.Fprintf(&head, ".\n%s\n", f.Document.Canonical)
	if err := os.WriteFile(c.scenarioFile(), head.Bytes(), 0o644); err != nil {
		return err
	}
	options := runner.Options{Seed: f.Seed, Mutant: f.Mutant, Trace: &trace}
	if _, err := c.lab.Run(context.Background(), f.Document, options); err != nil {
		return err
	}
	return os.WriteFile(c.traceFile(), trace.Bytes(), 0o644)
}
