package sweep

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// MutationOptions is the search for mutants: each in its scenario, within its budget.
type MutationOptions struct {
	Mutants []protocols.Mutant
	Jobs    int // how many at a time; 0: 1
	// Progress, if not nil, is told what is being done. It must be quick; it
	// is called by one goroutine at a time.
	Progress func(string)
}

// MutantResult is what became of one mutant.
type MutantResult struct {
	Mutant   string `json:"mutant"`
	Property string `json:"property"` // that is to break
	Scenario string `json:"scenario"`
	Budget   int    `json:"budget"` // of seeds, from 1
	// Found: some seed exposed it. By is the property that broke: Property or, if that
	// never broke within the budget, the first that should have held.
	Found            bool   `json:"found"`
	ViolatedProperty string `json:"by"`
	Run              string `json:"run"`
	Mode             Mode   `json:"mode"`
	Seed             uint64 `json:"seed"` // the first, or the last that was tried
	// Counterexample says in words what broke.
	Counterexample string `json:"witness"`
	// Faults and Operations are what is left of the run when it is shrunk.
	Faults     int  `json:"faults"`
	Operations int  `json:"operations"`
	Minimal    bool `json:"minimal"`
	// ControlFailure says what broke with the same seeds without the mutant, or "" if nothing did.
	ControlFailure string `json:"twin"`
}

// Steps is how many faults and operations are left.
func (c *MutantResult) Steps() int { return c.Faults + c.Operations }

// MaxShrunkSteps is how many steps a mutant's shrunk run may have.
const MaxShrunkSteps = 40

// Passed reports whether the mutant was found and its twin is sound.
func (c *MutantResult) Passed() bool { return c.Found && c.ControlFailure == "" }

// MutationReport is what a hunt found. Its JSON form is that of `sweep --mutants
// --json`.
type MutationReport struct {
	Schema  int            `json:"schema"` // runner.ReportVersion
	Mutants []MutantResult `json:"mutants"`
}

// Passed reports whether all mutants were found and all twins are sound.
func (r *MutationReport) Passed() bool {
	return !slices.ContainsFunc(r.Mutants, func(c MutantResult) bool { return !c.Passed() })
}

// Hunt looks for each mutant, shrinks the run that exposes it, and runs the same seeds
// without it. The error is the context's, or a usage error.
func TestMutants(ctx context.Context, l *runner.Runner, hunt MutationOptions) (*MutationReport, error) {
	report := &MutationReport{Schema: runner.ReportVersion, Mutants: make([]MutantResult, len(hunt.Mutants))}
	var lock sync.Mutex // of Progress
	tell := func(format string, args ...any) {
		lock.Lock()
		defer lock.Unlock()
		if hunt.Progress != nil {
			hunt.Progress(fmt.Sprintf(format, args...))
		}
	}
	err := runner.Parallel(ctx, hunt.Jobs, uint64(len(hunt.Mutants)), func(ctx context.Context, i uint64) (err error) {
		if report.Mutants[i], err = testMutant(ctx, l, hunt.Mutants[i], tell); err != nil {
			return fmt.Errorf("mutant %s: %w", hunt.Mutants[i].Name, err)
		}
		return nil
	})
	seeds := map[string]uint64{} // by scenario: several mutants share their twin
	for i := range report.Mutants {
		c := &report.Mutants[i]
		seeds[c.Scenario] = max(seeds[c.Scenario], c.Seed)
	}
	for _, name := range slices.Sorted(maps.Keys(seeds)) {
		if err == nil {
			tell("%s: without mutants", name)
			err = twins(ctx, l, report, name, Options{From: 1, To: seeds[name], Jobs: hunt.Jobs})
		}
	}
	return report, err
}

// twins sweeps a scenario without a mutant, and tells its mutants what broke first with their seeds.
func twins(ctx context.Context, l *runner.Runner, report *MutationReport, name string, sweep Options) error {
	scenario, err := l.LoadBuiltin(name)
	if err != nil {
		return err
	}
	sweep.Scenarios = []*spec.Scenario{scenario}
	swept, err := Run(ctx, l, sweep)
	if err != nil || len(swept.Failed) == 0 {
		return cmp.Or(err, ctx.Err())
	}
	for i := range report.Mutants {
		if c, f := &report.Mutants[i], &swept.Failed[0]; c.Scenario == name && f.Seed <= c.Seed {
			c.ControlFailure = fmt.Sprintf("%s/%s, seed %d, %s: %s", f.Scenario, f.Run, f.Seed, f.Mode, render.English(f.Line()))
		}
	}
	return ctx.Err()
}

// hunt tries seed after seed, the recorded one first, until the mutant's property breaks, and shrinks that
// failure. If it never does, the first failure of another property counts.
func testMutant(ctx context.Context, l *runner.Runner, m protocols.Mutant, tell func(format string, args ...any)) (MutantResult, error) {
	catch := MutantResult{Mutant: m.Name, Property: m.Property, Scenario: m.Scenario, Budget: m.Seeds, Seed: uint64(m.Seeds)}
	scenario, err := l.LoadBuiltin(m.Scenario)
	if err != nil {
		return catch, err
	}
	var failure *Failure
	for i := uint64(0); i <= uint64(m.Seeds) && (failure == nil || failure.Property != m.Property); i++ {
		seed := cmp.Or(i, m.Seed)
		if seed == 0 || seed > uint64(m.Seeds) {
			continue
		}
		tell("%s: seed %d of %d", m.Name, seed, m.Seeds)
		found, err := failures(ctx, l, scenario, runner.Options{Seed: seed, Mutant: m.Name, SkipHash: true})
		if err != nil {
			return catch, err
		}
		if at := slices.IndexFunc(found, func(f Failure) bool { return f.Property == m.Property }); at >= 0 || failure == nil && found != nil {
			failure = &found[max(at, 0)]
		}
	}
	if failure == nil {
		return catch, nil
	}
	tell("%s: seed %d shows it, shrinking", m.Name, failure.Seed)
	shrunk, err := Shrink(ctx, l, *failure, nil)
	if err != nil {
		return catch, err
	}
	catch.Found, catch.ViolatedProperty, catch.Counterexample = true, failure.Property, render.English(shrunk.Failure.Detail)
	catch.Run, catch.Mode, catch.Seed = failure.Run, failure.Mode, failure.Seed
	catch.Faults, catch.Operations, catch.Minimal = shrunk.Faults, shrunk.Operations, shrunk.Minimal
	return catch, nil
}

// failures executes all runs of a scenario with one seed, as scripted and as a swarm, and
// returns all unexpected violations.
func failures(ctx context.Context, l *runner.Runner, scenario *spec.Scenario, options runner.Options) ([]Failure, error) {
	var found []Failure
	_, err := each(ctx, l, scenario, BothModes, options, func(result *runner.Result, mode Mode) {
		for k := range result.Verdicts {
			if v := &result.Verdicts[k]; v.Fails() {
				found = append(found, failureOf(scenario, result, v, mode, options))
			}
		}
	})
	return found, err
}

// failureOf converts a verdict to a failure.
func failureOf(scenario *spec.Scenario, result *runner.Result, v *verdict.Verdict, mode Mode, options runner.Options) Failure {
	return Failure{
		Scenario: scenario.Name, Verdict: *v, Seed: options.Seed, Mode: mode, Mutant: options.Mutant, Document: runner.SingleRun(scenario, result.Run),
	}
}
