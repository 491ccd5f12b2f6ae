package labtest

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"unicode"

	"pgregory.net/rapid"

	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// failureFolder returns the folder for the failures that a tool finds in the named test. For the tool
// "rapid", it is the folder in which that library saves its own files.
func failureFolder(tool, test string) string {
	safe := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_' {
			return r
		}
		return '_'
	}, test)
	return filepath.Join("testdata", tool, safe)
}

// scenarioFile returns the path at which the smallest failing scenario is saved.
func (p *propertyTest) scenarioFile() string { return filepath.Join(p.folder, "smallest.yaml") }

// traceFile returns the path at which the trace of the smallest failing run is saved.
func (p *propertyTest) traceFile() string { return filepath.Join(p.folder, traceName) }

const traceName = "smallest.trace.jsonl"

// TraceFile returns the path at which Check saves the trace of a failure of the named test.
func TraceFile(test string) string { return filepath.Join(failureFolder("rapid", test), traceName) }

// saveFailure writes the scenario and the trace of the failing run to p.folder, in the format of
// the files in scenarios/regressions. It first removes as many faults and operations from the run
// as it can. It does nothing if no run failed.
func (p *propertyTest) saveFailure(t rapid.TB) error {
	if p.failure == nil {
		return nil
	}
	f := p.failure
	if shrunk, err := p.lab.Shrink(context.Background(), *f, nil); err == nil { // An unknown verdict cannot be shrunk.
		f = &shrunk.Failure
		t.Logf("Shrunk (faults: %d, operations: %d): %s", shrunk.Faults, shrunk.Operations, describeFailure(*f))
	}
	remarks := []string{render.English(f.Detail), "Found by " + t.Name() + ".", "Its trace is " + p.traceFile() + "."}
	if files, _ := filepath.Glob(filepath.Join(p.folder, "*.fail")); files != nil { // Their names sort by time.
		remarks = append(remarks, "Rapid's failure file is "+files[len(files)-1]+".")
	}
	if err := createFile(p.scenarioFile(), func(w io.Writer) error { return f.WriteScenario(w, remarks...) }); err != nil {
		return err
	}
	return createFile(p.traceFile(), func(w io.Writer) error {
		_, err := p.lab.Run(context.Background(), f.Document, runner.Options{Seed: f.Seed, Mutant: f.Mutant, Trace: w, Refine: true})
		return err
	})
}
