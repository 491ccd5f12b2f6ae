package sweep

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/trace"
)

// maxSavedFailures is the number of failing runs that SaveFailures minimizes and saves, unless there
// are more causes than that. The others can be reproduced from their seeds.
const maxSavedFailures = 10

// SaveOptions says where the traces of failing simulations are saved. It also holds callbacks that
// report on the minimizing of each failure before it is saved.
type SaveOptions struct {
	// Folder is the folder for the trace files. It is prepended to the names that are passed to
	// CreateFile.
	Folder string
	// CreateFile creates the named file, and calls write to fill it. It must not be nil.
	CreateFile func(name string, write func(io.Writer) error) error
	// Progress, if not nil, is called with status lines while the failure f is minimized.
	Progress func(f *Failure, text i18n.Message)
	// OnUnshrunk, if not nil, is called if minimizing the failure f ends with the error err. The
	// failure is then saved without being minimized.
	OnUnshrunk func(f *Failure, err error)
	// ShrinkRuns, if not 0, replaces the work for minimizing the failure of an external program. Its unit is the failing run.
	ShrinkRuns int
}

// SaveFailures minimizes the failing runs that selectFailures chooses from failed, and saves their
// traces and scenarios. It sets the fields Trace and ScenarioFile of each saved failure, and
// returns the minimized runs by their index in failed. If ctx ends, it saves the remaining selected
// runs without minimizing them. The run of a native program is never minimized, and is saved with its transcript.
func SaveFailures(ctx context.Context, r *runner.Runner, failed []Failure, options SaveOptions) (map[int]*ShrinkResult, error) {
	if options.CreateFile == nil {
		return nil, errors.New("cannot save failures: SaveOptions.CreateFile is nil")
	}
	results := map[int]*ShrinkResult{}
	for _, i := range selectFailures(failed, maxSavedFailures) {
		f := &failed[i]
		saved, name := f, filepath.Join(options.Folder, traceName(f))
		var err error
		if f.transcript != nil {
			err = f.UseTranscript(f.transcript, name, options.CreateFile)
		} else if shrunk := options.shrink(ctx, r, f); shrunk != nil {
			results[i], saved = shrunk, &shrunk.Failure
		}
		if err == nil {
			_, err = saved.Save(context.WithoutCancel(ctx), r, name, options.CreateFile)
		}
		if err != nil {
			return results, err
		}
		f.Trace = name
		if f.ScenarioFile, err = saved.SaveScenario(name, options.CreateFile); err != nil {
			return results, err
		}
	}
	return results, nil
}

// shrink minimizes a failure, or returns nil if it cannot.
func (o *SaveOptions) shrink(ctx context.Context, r *runner.Runner, f *Failure) *ShrinkResult {
	shrunk, err := shrinkUntilStuck(ctx, r, *f, o.ShrinkRuns, func(text i18n.Message) {
		if o.Progress != nil {
			o.Progress(f, text)
		}
	})
	if shrunk == nil && ctx.Err() == nil && o.OnUnshrunk != nil {
		o.OnUnshrunk(f, err)
	}
	return shrunk
}

// transcriptExtension ends the name of the transcript of a native program, which is saved beside a trace.
const transcriptExtension = ".transcript.json"

// UseTranscript writes the transcript of a native program beside the named trace file, and makes that the program of the
// failure's run. The run can then be repeated, but not changed.
func (f *Failure) UseTranscript(transcript any, traceFile string, createFile func(string, func(io.Writer) error) error) error {
	name := strings.TrimSuffix(traceFile, trace.Extension) + transcriptExtension
	f.Document = runner.SingleRun(f.Document, f.Document.Runs[0].WithFile(name))
	return createFile(name, func(w io.Writer) error { return json.NewEncoder(w).Encode(transcript) })
}

// selectFailures chooses the failing runs to save, and returns their indices in failed. It takes the
// first failure of every cause, and then others while it has fewer than limit.
func selectFailures(failed []Failure, limit int) []int {
	var first, others []int
	seen := map[string]bool{}
	for i, f := range failed {
		if seen[f.Cause] {
			others = append(others, i)
		} else {
			first = append(first, i)
		}
		seen[f.Cause] = true
	}
	return append(first, others[:min(len(others), max(0, limit-len(first)))]...)
}

// Save reproduces the failure f, and writes its trace to the named file, which it makes with
// createFile (see SaveOptions.CreateFile). The error wraps runner.ErrNotRepeated if the failure
// does not recur.
func (f *Failure) Save(ctx context.Context, r *runner.Runner, name string, createFile func(string, func(io.Writer) error) error) (*runner.Report, error) {
	var report *runner.Report
	err := createFile(name, func(w io.Writer) (err error) {
		report, err = r.Run(ctx, f.Document, runner.Options{Seed: f.Seed, Mutant: f.Mutant, Refine: r.NeedsRefine(f.Property), Trace: w})
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, v := range report.Verdicts {
		if v.Property == f.Property && v.Status != verdict.Unknown && !v.AsExpected {
			return report, nil
		}
	}
	return nil, fmt.Errorf("%s: seed %d of %s/%s failed in %s, but %w", name, f.Seed, f.Scenario, f.Run, f.Property, runner.ErrNotRepeated)
}

// scenarioExtension ends the name of a scenario that is saved beside a trace. A plain ".yaml" might
// overwrite the user's own scenario.
const scenarioExtension = ".scenario.yaml"

// SaveScenario writes the scenario of the failure f beside the trace file with the given name, and
// returns the name of the new file. See Save for createFile.
func (f *Failure) SaveScenario(traceFile string, createFile func(string, func(io.Writer) error) error) (string, error) {
	stem, hasExtension := strings.CutSuffix(traceFile, trace.Extension)
	if !hasExtension {
		stem = strings.TrimSuffix(traceFile, filepath.Ext(traceFile))
	}
	name := stem + scenarioExtension
	return name, createFile(name, func(w io.Writer) error { return f.WriteScenario(w) })
}

// WriteScenario writes the scenario of the failure f as YAML, in the format of the files in
// scenarios/regressions. A comment at the top names the property, the mutant and the seed, and ends
// with the given remarks.
func (f *Failure) WriteScenario(w io.Writer, remarks ...string) error {
	scenario, err := f.Document.WithAbsolutePaths()
	if err != nil {
		return err
	}
	flags := fmt.Sprint("--seed ", f.Seed)
	lines := []string{"failed: " + f.Property}
	if f.Mutant != "" {
		lines, flags = append(lines, "mutant: "+f.Mutant), flags+" --mutant "+f.Mutant
	}
	lines = append(lines, fmt.Sprint("seed: ", f.Seed), "To repeat the failure, run this file with "+flags+".")
	comment := strings.ReplaceAll(strings.Join(append(lines, remarks...), "\n"), "\n", "\n# ")
	_, err = fmt.Fprintf(w, "# %s\n%s", comment, scenario.YAML())
	return err
}

// traceName returns the file name for a failure's trace, made of its scenario, run, seed and property.
func traceName(f *Failure) string {
	words := []string{f.Scenario, f.Run, fmt.Sprint(f.Seed)}
	if f.Mode == Swarm {
		words = append(words, string(f.Mode))
	}
	return strings.Join(append(words, f.Property), "-") + trace.Extension
}
