// Package sweep executes scenarios with many seeds, shrinks the failures that it finds, and does
// mutation testing. Its results do not depend on the number of goroutines or shards.
package sweep

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Mode says which faults are injected when a scenario is run with many seeds: its scripted ones,
// random ones, or both.
type Mode string

// The choices of which faults to inject when a scenario is run with many seeds.
const (
	// Scripted injects the faults of the scenario's own timeline.
	Scripted Mode = "scripted"
	// Swarm injects random faults of the kinds that the scenario's `swarm` section allows.
	Swarm Mode = "swarm"
	// BothModes executes each seed twice, once with the scripted faults and once with random ones.
	BothModes Mode = "both"
	// Slow marks the extra run with slow links and disks that Swarm adds for some seeds. Options.Mode
	// cannot have this value.
	Slow Mode = "slow"
	// Generated marks a run that was drawn for a protocol, without a scenario. Options.Mode cannot
	// have this value.
	Generated Mode = "generated"
)

// Modes returns the names of all values of Mode: "scripted", "swarm" (random faults) and "both".
func Modes() []string { return []string{string(Scripted), string(Swarm), string(BothModes)} }

// Shard selects a part of a range of seeds, so that several machines can share the work. It selects
// the seeds for which seed % Of == Index-1.
type Shard struct {
	// Index is the number of this shard, from 1 to Of.
	Index int `json:"index"`
	// Of is the number of shards.
	Of int `json:"of"`
}

// Options configures a sweep, which executes scenarios with a range of random seeds.
type Options struct {
	// Scenarios lists the scenarios, all of whose runs are executed with each seed. Their names must
	// differ.
	Scenarios []*spec.Scenario
	// Protocols names the protocols for which each seed generates one run, without a scenario.
	Protocols []string
	// Overrides change the generated runs. Each has the form path=value, as in "cluster.nodes=5".
	Overrides []string
	// Budget, if not 0, ends the sweep after that much wall-clock time, or at the first failure.
	// The scenarios and protocols get equal shares of the CPU time, so cheap ones run more seeds.
	Budget time.Duration
	// Library, if not nil, returns hand-written scenarios whose runs are of the given protocol. With a Budget
	// and without Overrides, they get a small part of each protocol's time, and only their failures are reported.
	Library func(protocol string) []*spec.Scenario
	// KeepGoing makes a sweep with a Budget continue after a failure.
	KeepGoing bool
	// From is the first seed.
	From uint64
	// To is the last seed, which is included. With a Budget, 0 means that there is no last seed.
	To uint64
	// Jobs is the number of goroutines. 0 means 1.
	Jobs int
	// Shard selects a part of the seeds. The zero value selects all.
	Shard Shard
	// Mode says which faults are injected. "" means BothModes.
	Mode Mode
	// Mutant is the name of a known bug to plant in all nodes, or "" for none.
	Mutant string
	// Refine makes the sweep compare each step with the protocol's specification, if it has one.
	Refine bool
	// RepeatAfter is the least wall-clock time between a run of a user's protocol and its repetition, with which a
	// sweep ends for its first seeds. A second is enough to expose a node that reads time.Now().Unix().
	RepeatAfter time.Duration
	// Progress, if not nil, is called after each seed, by one goroutine at a time. It must not block.
	Progress func(Progress)
}

// Progress is the progress of a sweep, which executes scenarios with many seeds. It says how many
// seeds are finished, and how many runs have failed so far.
type Progress struct {
	// Done is the number of finished seeds.
	Done uint64
	// Total is the number of seeds that this process has to run. If the sweep is split among
	// several machines, it counts only this machine's share.
	Total uint64
	// Failed is the number of runs that have failed so far.
	Failed int
	// Runs is the number of finished runs.
	Runs uint64
	// NeverReached lists the events of interest that no run has had so far; see Report.Reached.
	NeverReached []string
}

// Run simulates each of options.Scenarios and options.Protocols with each seed that options selects,
// in parallel, and reports the failures. It returns an error if the options are invalid. If ctx
// ends, it returns the results so far, with Report.Complete false and no error. If a seed cannot be
// run after others have been, it returns their results together with the error. Runs that do not stop
// after the end of ctx or of the budget are listed in Report.Stuck, and their goroutines are left behind.
func Run(ctx context.Context, r *runner.Runner, options Options) (*Report, error) {
	if err := options.normalize(); err != nil {
		return nil, err
	}
	s := newSweeper(r, &options)
	if err := s.addTargets(); err != nil {
		return nil, err
	}
	return s.run(ctx)
}

// Validate returns the error with which Run would refuse options or fail to set up the runs of the
// first seed, such as that of an unknown mutant. It executes no step.
func Validate(r *runner.Runner, options Options) error {
	if err := options.normalize(); err != nil {
		return err
	}
	runOptions := options.runOptions(options.From)
	for _, scenario := range options.Scenarios {
		for _, run := range scenario.Runs {
			for _, v := range variantsOf(r, run, options.Mode, options.From) {
				if _, err := r.Prepare(scenario, &v.run, runOptions); err != nil {
					return err
				}
			}
		}
	}
	for _, name := range options.Protocols {
		generator, err := r.NewGenerator(name, options.Overrides)
		if err != nil {
			return err
		}
		drawn, err := generator.Draw(options.From)
		if err != nil {
			return err
		}
		if _, err := r.Prepare(drawn.Scenario, &drawn.Scenario.Runs[0], runOptions); err != nil {
			return err
		}
	}
	return nil
}

// run runs the seeds of s.targets, and returns the results of Run.
func (s *sweeper) run(ctx context.Context) (*Report, error) {
	runSeeds := s.runAllSeeds
	if s.options.Budget > 0 {
		runSeeds = s.runWithinBudget
	}
	err := s.runUntilStuck(ctx, func(ctx context.Context) error {
		if err := runSeeds(ctx); err != nil {
			return err
		}
		return s.repeatRuns(ctx)
	})
	report, hasLostSeed := s.takeReport()
	if err != nil && ctx.Err() == nil && report.Done == 0 {
		return nil, err
	}
	// Without a budget, an interrupt that comes after the last seed takes nothing away.
	report.Complete = (err == nil || s.options.Budget == 0) && !hasLostSeed && report.checkAllSeedsDone() == nil
	report.finish(time.Since(s.started))
	if ctx.Err() != nil {
		return report, nil
	}
	return report, err
}

// sweeper holds the state of a sweep in progress.
type sweeper struct {
	runner  *runner.Runner
	options *Options
	started time.Time
	// mu guards the fields below, the counters of the targets, and options.Progress. The order in which
	// results are added does not matter, because the report sorts them.
	mu      sync.Mutex
	report  *Report
	targets []*target
	// inFlight holds the time at which each running seed began.
	inFlight map[targetSeed]time.Time
	// hasLostSeed is true if a seed has ended without returning, as with runtime.Goexit.
	hasLostSeed bool
	// repetitions lists the runs that are executed again at the end.
	repetitions []repetition
}

// newSweeper returns a sweeper without targets. The options must have been normalized.
func newSweeper(r *runner.Runner, options *Options) *sweeper {
	report := newReport()
	report.Range, report.Shard, report.BudgetSeconds = SeedRange{options.From, options.To}, options.Shard, options.Budget.Seconds()
	report.Mode, report.Mutant, report.Refine, report.Protocols = options.Mode, options.Mutant, options.Refine, options.Protocols
	report.KeepGoing, report.Checksums = options.KeepGoing, checksums(options.Scenarios)
	return &sweeper{runner: r, options: options, report: report, started: time.Now(), inFlight: map[targetSeed]time.Time{}}
}

// target is a scenario or a protocol that is being swept.
type target struct {
	// name is the name of the scenario, or "generated:" and the name of the protocol.
	name string
	// runSeed executes the target's runs with one seed, and adds them to report.
	runSeed func(ctx context.Context, seed uint64, report *Report) error
	// isLibrary is true for the scenarios of Options.Library.
	isLibrary bool
	// started is the number of seeds that have begun. Only a sweep with a budget counts them.
	started uint64
	// finished is the number of those seeds that have ended.
	finished uint64
	// spent is the CPU time that the finished seeds took.
	spent time.Duration
}

// addTargets fills in s.targets. It returns an error if no runs can be generated for a protocol.
func (s *sweeper) addTargets() error {
	for _, scenario := range s.options.Scenarios {
		s.report.Scenarios = append(s.report.Scenarios, scenario.Name)
		s.targets = append(s.targets, &target{name: scenario.Name, runSeed: func(ctx context.Context, seed uint64, report *Report) error {
			return s.runScenario(ctx, scenario, seed, report)
		}})
	}
	for _, name := range s.options.Protocols {
		generator, err := s.runner.NewGenerator(name, s.options.Overrides)
		if err != nil {
			return err
		}
		s.report.SafetyOnlyOverride = generator.SafetyOnlyOverride()
		s.targets = append(s.targets, &target{name: "generated:" + name, runSeed: func(ctx context.Context, seed uint64, report *Report) error {
			return s.runGenerated(ctx, generator, seed, report)
		}})
		if s.options.Budget > 0 && s.options.Library != nil && len(s.options.Overrides) == 0 {
			s.targets = append(s.targets, s.newLibraryTarget(name))
		}
	}
	return nil
}

// runAllSeeds runs every target with every seed.
func (s *sweeper) runAllSeeds(ctx context.Context) error {
	_, count := s.options.seeds()
	return runner.Parallel(ctx, s.options.Jobs, count, func(ctx context.Context, i uint64) error {
		return s.runSeed(ctx, i, s.targets...)
	})
}

// runSeed runs the given targets with the i-th seed of this shard, counted from 0, and adds the
// results to the report.
func (s *sweeper) runSeed(ctx context.Context, i uint64, targets ...*target) error {
	_, count := s.options.seeds()
	seed, seedReport := s.options.seedAt(i), newReport()
	for _, t := range targets {
		if err := s.runTracked(ctx, t, seed, seedReport); err != nil {
			return s.nameSeed(err, t, seed)
		}
	}
	if !targets[0].isLibrary {
		seedReport.Done = 1
	}
	if len(seedReport.Failed) > 0 && s.options.Budget > 0 {
		seedReport.FirstFailure = &FirstFailure{Seed: seed, Seconds: time.Since(s.started).Seconds()}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	report := s.report
	report.merge(seedReport)
	if s.options.Progress != nil {
		s.options.Progress(Progress{
			Done: report.Done, Total: count, Failed: report.FailureCount(), Runs: report.Runs,
			NeverReached: keysWithZeroCount(report.Reached),
		})
	}
	return nil
}

// nameSeed adds the target and the seed to an error that has ended a run. It leaves the error as it is
// while no seed has finished, because the cause is then the sweep's options, such as an unknown mutant.
func (s *sweeper) nameSeed(err error, t *target, seed uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.report.Done == 0 {
		return err
	}
	return fmt.Errorf("seed %d of %s: %w", seed, t.name, err)
}

// seedAt returns the i-th seed of this shard, counted from 0.
func (o *Options) seedAt(i uint64) uint64 {
	first, _ := o.seeds()
	return first + i*uint64(o.Shard.Of)
}

// normalize fills in the defaults, and returns an error if the options are invalid.
func (o *Options) normalize() error {
	if o.Mode == "" {
		o.Mode = BothModes
	}
	if o.Budget > 0 && o.To == 0 {
		o.To = max(o.From, math.MaxInt64)
	}
	if o.Shard == (Shard{}) {
		o.Shard = Shard{Index: 1, Of: 1}
	}
	switch {
	case len(o.Scenarios)+len(o.Protocols) == 0:
		return errors.New("no scenario to sweep")
	case len(o.Overrides) > 0 && len(o.Protocols) == 0:
		return errors.New("overrides apply to generated runs, but no protocol is named; pass them to Load to change a scenario")
	case o.Budget < 0:
		return fmt.Errorf("the budget %v is negative", o.Budget)
	case o.To < o.From:
		return fmt.Errorf("seeds %d..%d: the last seed is before the first", o.From, o.To)
	case o.To-o.From == math.MaxUint64:
		return fmt.Errorf("seeds %d..%d: too many to count", o.From, o.To)
	case !slices.Contains(Modes(), string(o.Mode)):
		return fmt.Errorf("no mode %q; %s", o.Mode, hint.For(string(o.Mode), Modes()))
	case o.Shard.Of < 1 || o.Shard.Index < 1 || o.Shard.Index > o.Shard.Of:
		return fmt.Errorf("shard %d/%d: expected i/n with 1 ≤ i ≤ n", o.Shard.Index, o.Shard.Of)
	}
	// A report keeps its counts, failures and checksums under the name of the scenario.
	positions := map[string]int{}
	for i, scenario := range o.Scenarios {
		if earlier, isTaken := positions[scenario.Name]; isTaken {
			return fmt.Errorf("scenarios %d and %d are both named %q\n  hint: give each its own name, or sweep them separately", earlier+1, i+1, scenario.Name)
		}
		positions[scenario.Name] = i
	}
	return nil
}

// seeds returns the first random seed and the number of seeds that this machine must simulate. The
// range from o.From to o.To may be split among several machines; o.Shard says which part is this
// machine's.
func (o *Options) seeds() (first, count uint64) {
	shards := uint64(o.Shard.Of)
	first = o.From + (uint64(o.Shard.Index-1)+shards-o.From%shards)%shards
	if first > o.To || first < o.From {
		return first, 0
	}
	return first, (o.To-first)/shards + 1
}

// runOptions returns the options with which the runs of a seed are executed.
func (o *Options) runOptions(seed uint64) runner.Options {
	return runner.Options{Seed: seed, Mutant: o.Mutant, SkipHash: true, SkipEvents: true, Refine: o.Refine, HashSteps: o.repeats(seed)}
}

// runScenario executes all runs of a scenario with one seed, and adds them to report.
func (s *sweeper) runScenario(ctx context.Context, scenario *spec.Scenario, seed uint64, report *Report) error {
	options, runsBefore := s.options, report.Runs
	if err := s.addVariants(ctx, scenario, options.Mode, seed, report); err != nil {
		return err
	}
	for _, run := range scenario.Runs {
		if options.Mode == Swarm && !run.HasSwarm() {
			report.addUnchecked(scenario.Name+"/", runner.AllUnchecked(run, i18n.New("run.unchecked.no-swarm")))
		}
	}
	if report.Runs == runsBefore {
		report.Undecided = append(report.Undecided, Failure{
			Scenario: scenario.Name, Seed: seed, Mode: options.Mode,
			Run: scenario.Runs[0].Name, Property: property.Happens, Status: verdict.Unknown, Expected: expect.Holds,
			Detail: i18n.New("run.sweep.no-swarm"),
		})
	}
	return nil
}

// addVariants executes the runs of a scenario in the given mode, and adds them to report.
func (s *sweeper) addVariants(ctx context.Context, scenario *spec.Scenario, mode Mode, seed uint64, report *Report) error {
	options := s.options.runOptions(seed)
	hadSwarm := map[string]bool{} // The slow variant of a run follows the one with random faults.
	return executeVariants(ctx, s.runner, scenario, mode, options, func(result *runner.Result, mode Mode) {
		failedBefore, undecidedBefore := len(report.Failed), len(report.Undecided)
		report.addResult(scenario, result, mode, options)
		id := RunID{Scenario: scenario.Name, Run: result.Run.Name, Seed: seed, Mode: mode}
		if mode == Swarm && hadSwarm[result.Run.Name] {
			id.Mode = Slow
		}
		for _, added := range [][]Failure{report.Failed[failedBefore:], report.Undecided[undecidedBefore:]} {
			for i := range added {
				added[i].IsSlow = id.Mode == Slow
			}
		}
		report.addGoals(result, id)
		s.planRepetition(id, scenario, result, options)
		hadSwarm[result.Run.Name] = mode == Swarm
	})
}

// quickSearchSteps is the reduced step limit of the linearizability checker, for runs whose
// scenario accepts any verdict on linearizability.
const quickSearchSteps = 10_000

// executeVariants executes each run of scenario with the seed in options. mode selects the
// scenario's own faults, random faults or both. It calls onResult with each result and the kind of
// faults that it had.
func executeVariants(ctx context.Context, r *runner.Runner, scenario *spec.Scenario, mode Mode, options runner.Options, onResult func(*runner.Result, Mode)) error {
	for i := range scenario.Runs {
		for _, v := range variantsOf(r, scenario.Runs[i], mode, options.Seed) {
			options := options
			if v.run.Expect.Properties[property.Linearizable] == expect.Any {
				options.MaxSearchSteps = quickSearchSteps
			}
			result, err := r.Execute(ctx, scenario, &v.run, options)
			if err != nil {
				return err
			}
			onResult(result, v.mode)
		}
	}
	return nil
}

// variant is a run of a scenario with either its own faults or random ones.
type variant struct {
	run  spec.Run
	mode Mode
}

// variantsOf returns the variants of a scenario's run that are simulated with one seed. Depending
// on mode, they are the run as written, the run with random faults and, for some seeds, the run on
// slow links and disks.
func variantsOf(r *runner.Runner, run spec.Run, mode Mode, seed uint64) []variant {
	var variants []variant
	if mode != Swarm {
		variants = append(variants, variant{run, Scripted})
	}
	if mode != Scripted && run.HasSwarm() {
		variants = append(variants, variant{r.Swarm(run, seed), Swarm})
		if slow, ok := r.SlowSwarm(run, seed); ok {
			variants = append(variants, variant{slow, Swarm})
		}
	}
	return variants
}

// Variant returns scenario with each run in the form in which a sweep executes it for a seed. mode is
// Scripted, Swarm or Slow. Runs without such a form are left out, and it is an error if none remains.
func Variant(r *runner.Runner, scenario *spec.Scenario, mode Mode, seed uint64) (*spec.Scenario, error) {
	if mode == Scripted {
		return scenario, nil
	}
	drawn := &spec.Scenario{Heading: scenario.Heading}
	position := slices.Index([]Mode{Swarm, Slow}, mode)
	if position < 0 {
		return nil, fmt.Errorf("a single run cannot have the mode %q", mode)
	}
	for _, run := range scenario.Runs {
		if variants := variantsOf(r, run, Swarm, seed); position < len(variants) {
			drawn.Runs = append(drawn.Runs, runner.SingleRun(scenario, variants[position].run).Runs[0])
		}
	}
	switch {
	case !scenario.HasSwarm():
		return nil, runner.ErrSwarmless
	case len(drawn.Runs) == 0:
		return nil, fmt.Errorf("seed %d of %s has no slow run\n  hint: only one seed in four has one, and only for a replicated protocol", seed, scenario.Name)
	}
	drawn.Canonical = spec.Render(drawn)
	return drawn, nil
}
