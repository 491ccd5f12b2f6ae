package sweep

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// MutationOptions configures mutation testing, which plants known bugs (mutants) to verify that the
// checks detect them.
type MutationOptions struct {
	// Mutants lists the planted bugs. Each names a scenario, and the number of seeds within which
	// it must be detected.
	Mutants []protocols.Mutant
	// Jobs is the number of mutants that are tested at a time. 0 means 1.
	Jobs int
	// Progress, if not nil, is called with status lines, by one goroutine at a time. It must not block.
	Progress func(i18n.Message)
}

// MutantResult says whether running a scenario with many seeds detected one planted bug (a mutant),
// and with what counterexample.
type MutantResult struct {
	// Mutant is the name of the mutant.
	Mutant string `json:"mutant"`
	// Property is the property that the mutant is meant to violate.
	Property string `json:"property"`
	// Scenario is the name of the scenario that was run with many seeds.
	Scenario string `json:"scenario"`
	// Budget is the number of seeds, starting at 1, within which the mutant must be detected.
	Budget int `json:"budget"`
	// Found is true if some seed violated a property.
	Found bool `json:"found"`
	// ViolatedProperty is Property if some seed violated it, and otherwise the first property that
	// was violated unexpectedly.
	ViolatedProperty string `json:"violated_property"`
	// Run is the name of the failing run.
	Run string `json:"run"`
	// Mode says whether the failing run had the scenario's scripted faults or random ones.
	Mode Mode `json:"mode"`
	// Seed is the seed of the failing run, or the last seed that was tried if none failed.
	Seed uint64 `json:"seed"`
	// Counterexample explains the violation in the shrunk run: the failing run without the faults
	// and operations that are not needed for it to fail.
	Counterexample i18n.Message `json:"counterexample,omitzero"`
	// Faults is the number of faults in the shrunk run.
	Faults int `json:"faults"`
	// Operations is the number of client operations in the shrunk run.
	Operations int `json:"operations"`
	// Minimal is true if no single fault or operation can be removed from the shrunk run.
	Minimal bool `json:"minimal"`
	// Shrunk is the shrunk run, in a scenario that is named after the mutant. It is nil unless Found is true.
	Shrunk *Failure `json:"-"`
	// ControlFailure is the result of a control experiment, which runs the seeds up to Seed without
	// the planted bug. It describes a failure among those runs, and is empty if they all pass.
	ControlFailure i18n.Message `json:"control_failure,omitzero"`
}

// Steps returns the number of faults and client operations in the shrunk run that exposes this
// planted bug.
func (m *MutantResult) Steps() int { return m.Faults + m.Operations }

// MaxShrunkSteps is the most faults and operations that the minimized counterexample for a planted
// bug may have, so that it is still readable.
const MaxShrunkSteps = 40

// Passed reports whether the planted bug was detected, and the same seeds pass without it.
func (m *MutantResult) Passed() bool { return m.Found && m.ControlFailure.IsZero() }

// MutationReport is the outcome of mutation testing. `sweep --mutants --json` prints it.
type MutationReport struct {
	// Schema is the version of the report's JSON format.
	Schema int `json:"schema"`
	// Mutants has one result for each mutant, in the order of MutationOptions.Mutants.
	Mutants []MutantResult `json:"mutants"`
}

// Passed reports whether every planted bug was detected, and the same seeds pass without the bugs.
func (r *MutationReport) Passed() bool {
	return !slices.ContainsFunc(r.Mutants, func(m MutantResult) bool { return !m.Passed() })
}

// TestMutants does mutation testing. For each planted bug (mutant) it looks for a seed that detects
// the bug, minimizes the failing run, and executes the same seeds without the bug as a control. It
// returns an error if a mutant or its scenario is unknown, or if ctx ends.
func TestMutants(ctx context.Context, r *runner.Runner, options MutationOptions) (*MutationReport, error) {
	report := &MutationReport{Schema: runner.ReportVersion, Mutants: make([]MutantResult, len(options.Mutants))}
	var mu sync.Mutex // mu serializes the calls of options.Progress.
	progress := func(status i18n.Message) {
		mu.Lock()
		defer mu.Unlock()
		if options.Progress != nil {
			options.Progress(status)
		}
	}
	err := runner.Parallel(ctx, options.Jobs, uint64(len(options.Mutants)), func(ctx context.Context, i uint64) (err error) {
		if report.Mutants[i], err = testMutant(ctx, r, options.Mutants[i], progress); err != nil {
			return fmt.Errorf("mutant %s: %w", options.Mutants[i].Name, err)
		}
		return nil
	})
	lastSeeds := map[string]uint64{} // Mutants with the same scenario share one control sweep.
	for _, m := range report.Mutants {
		lastSeeds[m.Scenario] = max(lastSeeds[m.Scenario], m.Seed)
	}
	for _, name := range slices.Sorted(maps.Keys(lastSeeds)) {
		if err == nil {
			progress(i18n.New("run.progress.control", "Scenario", name))
			err = report.runControl(ctx, r, name, Options{From: 1, To: lastSeeds[name], Jobs: options.Jobs})
		}
	}
	return report, err
}

// runControl is the control experiment of mutation testing: it verifies that failures are due to
// the planted bugs. It runs the named built-in scenario without any bug, with the seeds in options.
// If some seed fails anyway, a bug that this scenario detected with that seed or a higher one may
// not have been the cause. runControl records the failure in r for each such bug.
func (r *MutationReport) runControl(ctx context.Context, lab *runner.Runner, name string, options Options) error {
	scenario, err := lab.LoadBuiltin(name)
	if err != nil {
		return err
	}
	options.Scenarios = []*spec.Scenario{scenario}
	control, err := Run(ctx, lab, options)
	if err != nil || len(control.Failed) == 0 {
		return cmp.Or(err, ctx.Err())
	}
	for i := range r.Mutants {
		if m, f := &r.Mutants[i], &control.Failed[0]; m.Scenario == name && f.Seed <= m.Seed {
			m.ControlFailure = i18n.New("run.sweep.failure", "Scenario", f.Scenario, "Run", f.Run, "Seed", f.Seed, "Mode", f.Mode, "Verdict", f.Line())
		}
	}
	return ctx.Err()
}

// testMutant looks for a seed with which the planted bug m violates m.Property, and minimizes that
// failure. It tries the seeds from 1 to m.Seeds.
// If none violates m.Property, it uses the first failure of any other property.
func testMutant(ctx context.Context, r *runner.Runner, m protocols.Mutant, progress func(i18n.Message)) (MutantResult, error) {
	result := MutantResult{Mutant: m.Name, Property: m.Property, Scenario: m.Scenario, Budget: m.Seeds, Seed: uint64(m.Seeds)}
	scenario, err := r.LoadBuiltin(m.Scenario)
	if err != nil {
		return result, err
	}
	var failure *Failure
	for seed := uint64(1); seed <= uint64(m.Seeds) && (failure == nil || failure.Property != m.Property); seed++ {
		progress(i18n.New("run.progress.seed", "Mutant", m.Name, "Seed", seed, "Total", m.Seeds))
		failures, err := findFailures(ctx, r, scenario, runner.Options{Seed: seed, Mutant: m.Name, SkipHash: true, SkipEvents: true})
		if err != nil {
			return result, err
		}
		if at := slices.IndexFunc(failures, func(f Failure) bool { return f.Property == m.Property }); at >= 0 || failure == nil && failures != nil {
			failure = &failures[max(at, 0)]
		}
	}
	if failure == nil {
		return result, nil
	}
	progress(i18n.New("run.progress.detected", "Mutant", m.Name, "Seed", failure.Seed))
	shrunk, err := Shrink(ctx, r, *failure, nil)
	if err != nil {
		return result, err
	}
	result.Found, result.ViolatedProperty, result.Counterexample = true, failure.Property, shrunk.Failure.Detail
	result.Run, result.Mode, result.Seed = failure.Run, failure.Mode, failure.Seed
	result.Faults, result.Operations, result.Minimal = shrunk.Faults, shrunk.Operations, shrunk.Minimal
	result.Shrunk = &shrunk.Failure
	document := shrunk.Failure.Document
	document.Heading = spec.Heading{Name: m.Name, About: m.Bug, Source: m.Source}
	result.Shrunk.Document = runner.SingleRun(document, document.Runs[0])
	return result, nil
}

// findFailures executes all runs of a scenario with one seed, with both scripted and random faults,
// and returns every unexpected violation.
func findFailures(ctx context.Context, r *runner.Runner, scenario *spec.Scenario, options runner.Options) ([]Failure, error) {
	var failures []Failure
	err := executeVariants(ctx, r, scenario, BothModes, options, func(result *runner.Result, mode Mode) {
		for _, v := range result.Verdicts {
			if v.Fails() {
				failures = append(failures, newFailure(scenario, result, v, mode, options))
			}
		}
	})
	return failures, err
}
