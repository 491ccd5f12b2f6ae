package sweep

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Mode is what a sweep does with each seed.
type Mode string

// The modes.
const (
	Scripted  Mode = "scripted" // the scenario's own timeline
	Swarm     Mode = "swarm"    // faults drawn by the seed: see Swarm
	BothModes Mode = "both"     // first the one, then the other
)

// Modes returns the names of all modes.
func Modes() []string { return []string{string(Scripted), string(Swarm), string(BothModes)} }

// Shard is one part of a sweep that several machines share: Index of Of parts,
// from 1. It has the seeds with seed modulo Of = Index-1.
type Shard struct {
	Index int `json:"index"`
	Of    int `json:"of"`
}

// Options runs scenarios with many seeds.
type Options struct {
	Scenarios []*spec.Scenario
	From, To  uint64 // both included
	Jobs      int    // goroutines; 0: 1
	Shard     Shard  // zero: the whole
	Mode      Mode   // "": BothModes
	Mutant    string
	Refine    bool // as in runner.Options
	// Progress, if not nil, is called for each finished seed. It must be quick; it is
	// called by one goroutine at a time.
	Progress func(Progress)
}

// Progress is how far a sweep is.
type Progress struct {
	Done, Total uint64 // seeds
	Failed      int
	Steps       uint64
}

// Failure is one run with one seed that did not show what is expected.
type Failure struct {
	Scenario string `json:"scenario"`
	verdict.Verdict
	Seed   uint64 `json:"seed"`
	Mode   Mode   `json:"mode"`
	Mutant string `json:"mutant,omitempty"`
	// Trace is the file that the trace was saved in, "" if it was not.
	Trace string `json:"trace"`
	// Document is the failing scenario, reduced to this run, with all random choices
	// written out: see Concrete and Swarm.
	Document *spec.Scenario `json:"-"`
}

// Report is what a sweep found. Its JSON form is that of `sweep --json`.
type Report struct {
	Schema    int       `json:"schema"` // runner.ReportVersion
	Scenarios []string  `json:"scenario"`
	Range     SeedRange `json:"range"`
	Shard     Shard     `json:"shard"`
	Mode      Mode      `json:"mode"`
	Mutant    string    `json:"mutant,omitempty"`
	Refine    bool      `json:"refine,omitempty"`
	// Done counts the finished seeds; Complete is true if all are finished.
	Done     uint64    `json:"seeds"`
	Complete bool      `json:"complete"`
	Failed   []Failure `json:"failed"` // by seed, scenario, run, mode
	// Undecided lists expected verdicts that could not be reached, in the order of Failed.
	// A property that no run tested is listed once; one that some run tested is not listed.
	// Unknown is their number.
	Undecided []Failure `json:"undecided"`
	Unknown   int       `json:"unknown"`
	Steps     uint64    `json:"steps"`
	// VirtualSeconds is simulated time; Seconds is real time.
	VirtualSeconds float64 `json:"virtual_seconds"`
	Seconds        float64 `json:"seconds"`
	SeedsPerHour   float64 `json:"seeds_per_hour"`
	// Reached counts, for each event that some run of a sweep must show, the runs in which
	// it happened: a scenario's expected events, as "scenario/run: phrase", and the
	// protocols' milestones, as "protocol: note". NeverReached lists those that happened in
	// no run.
	NeverReached []string          `json:"never_reached"`
	Reached      map[string]uint64 `json:"reached"`
	// Tested counts the runs in which something could have violated an invariant, as
	// "protocol: invariant", or another expectation of a scenario, as "scenario/run:
	// property". NeverTested lists those that the whole sweep never tested.
	NeverTested []string          `json:"never_tested"`
	Tested      map[string]uint64 `json:"tested"`
	// Unchecked lists the expectations that were not checked in swarm mode, with reasons.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
}

// SeedRange is From to To, both included.
type SeedRange struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

// Sweep runs all seeds. If the context ends, it returns the results so far with Complete
// false; that is not an error.
func Run(ctx context.Context, l *runner.Runner, sweep Options) (*Report, error) {
	if err := sweep.check(); err != nil {
		return nil, err
	}
	report := &Report{
		Schema: runner.ReportVersion, Range: SeedRange{sweep.From, sweep.To}, Shard: sweep.Shard, Mode: sweep.Mode,
		Mutant: sweep.Mutant, Refine: sweep.Refine, Failed: []Failure{}, Undecided: []Failure{}, Reached: map[string]uint64{}, Tested: map[string]uint64{},
	}
	for _, scenario := range sweep.Scenarios {
		report.Scenarios = append(report.Scenarios, scenario.Name)
	}
	started := time.Now()
	first, count := sweep.seeds()
	var lock sync.Mutex // of the report, which is sorted at the end: how the jobs share the seeds does not matter
	err := runner.Parallel(ctx, sweep.Jobs, count, func(ctx context.Context, i uint64) error {
		found, err := sweepSeed(ctx, l, &sweep, first+i*uint64(sweep.Shard.Of))
		if err != nil {
			return err
		}
		lock.Lock()
		defer lock.Unlock()
		report.merge(found)
		if sweep.Progress != nil {
			sweep.Progress(Progress{Done: report.Done, Total: count, Failed: len(report.Failed), Steps: report.Steps})
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		return nil, err
	}
	report.Complete = report.Done == count
	report.finish(time.Since(started))
	return report, nil
}

func (s *Options) check() error {
	if s.Mode == "" {
		s.Mode = BothModes
	}
	if s.Shard == (Shard{}) {
		s.Shard = Shard{Index: 1, Of: 1}
	}
	switch {
	case len(s.Scenarios) == 0:
		return fmt.Errorf("no scenario to sweep")
	case s.To < s.From:
		return fmt.Errorf("seeds %d..%d: the last seed is before the first", s.From, s.To)
	case s.To-s.From == math.MaxUint64:
		return fmt.Errorf("seeds %d..%d: too many to count", s.From, s.To)
	case s.Refine && !slices.ContainsFunc(s.Scenarios, func(s *spec.Scenario) bool { return runner.RequireSpec(s) == nil }):
		return runner.RequireSpec(s.Scenarios[0])
	case !slices.Contains(Modes(), string(s.Mode)):
		return fmt.Errorf("no mode %q; %s", s.Mode, hint.For(string(s.Mode), Modes()))
	case s.Shard.Of < 1 || s.Shard.Index < 1 || s.Shard.Index > s.Shard.Of:
		return fmt.Errorf("shard %d/%d: expected i/n with 1 ≤ i ≤ n", s.Shard.Index, s.Shard.Of)
	}
	return nil
}

// seeds returns the first seed of the shard, and how many it has.
func (s *Options) seeds() (first, count uint64) {
	of := uint64(s.Shard.Of)
	first = s.From + (uint64(s.Shard.Index-1)+of-s.From%of)%of
	if first > s.To || first < s.From {
		return first, 0
	}
	return first, (s.To-first)/of + 1
}

// sweepSeed does one seed: all runs of all scenarios, in the modes asked for.
func sweepSeed(ctx context.Context, l *runner.Runner, sweep *Options, seed uint64) (*Report, error) {
	found := &Report{Done: 1, Reached: map[string]uint64{}, Tested: map[string]uint64{}}
	for _, scenario := range sweep.Scenarios {
		options := runner.Options{Seed: seed, Mutant: sweep.Mutant, SkipHash: true, Refine: sweep.Refine}
		ran, err := each(ctx, l, scenario, sweep.Mode, options, func(result *runner.Result, mode Mode) {
			found.take(scenario, result, mode, options)
		})
		if err != nil {
			return nil, err
		}
		for _, run := range scenario.Runs {
			if sweep.Mode == Swarm && !run.HasSwarm() {
				found.addUnchecked(scenario.Name+"/", runner.AllUnchecked(run, "the run has no `swarm`, so this mode leaves it out"))
			}
		}
		if !ran {
			found.Undecided = append(found.Undecided, Failure{
				Scenario: scenario.Name, Seed: seed, Mode: sweep.Mode, Document: scenario,
				Verdict: verdict.Verdict{
					Run: scenario.Runs[0].Name, Property: property.Happens, Status: verdict.Unknown, Expected: string(verdict.Holds),
					Detail: i18n.Plain(runner.ErrSwarmless.Error()),
				},
			})
		}
	}
	return found, nil
}

// each executes all runs of a scenario with one seed: with its own timeline, as a swarm
// if it has one, or both. It reports whether there were any.
func each(ctx context.Context, l *runner.Runner, scenario *spec.Scenario, wanted Mode, options runner.Options, take func(*runner.Result, Mode)) (ran bool, err error) {
	for i := range scenario.Runs {
		for _, v := range variants(l, scenario.Runs[i], wanted, options.Seed) {
			options := options
			if v.run.Expect.Properties[property.Linearizable] == spec.Any {
				options.MaxSearchSteps = 10_000 // much work for an answer that counts for nothing
			}
			result, err := l.Execute(ctx, scenario, &v.run, options)
			if err != nil {
				return ran, err
			}
			take(result, v.mode)
			ran = true
		}
	}
	return ran, nil
}

// variant is one way in which a sweep executes a run of a scenario.
type variant struct {
	run  spec.Run
	mode Mode
}

// variants returns what a sweep executes for a run and a seed: the run as it is written, the run
// with random faults and, for some seeds, the run on slow links and disks.
func variants(l *runner.Runner, run spec.Run, wanted Mode, seed uint64) []variant {
	var all []variant
	if wanted != Swarm {
		all = append(all, variant{run, Scripted})
	}
	if wanted != Scripted && run.HasSwarm() {
		all = append(all, variant{l.Swarm(run, seed), Swarm})
		if slow, drawn := l.SlowSwarm(run, seed); drawn {
			all = append(all, variant{slow, Swarm})
		}
	}
	return all
}

// take adds what one run showed.
func (r *Report) take(scenario *spec.Scenario, result *runner.Result, mode Mode, options runner.Options) {
	r.Steps += result.Steps
	r.VirtualSeconds += result.Duration.Seconds()
	r.addUnchecked(scenario.Name+"/", result.Unchecked)
	// Faults may keep one seed from testing anything. The sweep is inconclusive only if no seed does.
	if mode == Swarm && !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == property.Happens && v.Subject == checker.NoOperations
	}) {
		r.Tested[expectation(scenario.Name, result.Run.Name, property.Happens, checker.NoOperations)]++
	}
	for i := range result.Verdicts {
		v := &result.Verdicts[i]
		if _, asked := result.Run.Expect.Properties[v.Property]; !v.IsVacuous() && (asked || !v.Invariant) {
			r.Tested[expectation(scenario.Name, result.Run.Name, v.Property, v.Subject)]++
		}
		if v.AsExpected {
			continue
		}
		if v.Status == verdict.Unknown {
			r.Undecided = append(r.Undecided, failureOf(scenario, result, v, mode, options))
			continue
		}
		r.Failed = append(r.Failed, failureOf(scenario, result, v, mode, options))
		break // one failure a run: the others are its consequences
	}
	place := scenario.Name + "/" + result.Run.Name + ": "
	for _, phrase := range slices.Sorted(maps.Keys(result.ConditionCounts)) {
		r.Reached[place+phrase] += uint64(min(1, result.ConditionCounts[phrase]))
	}
	for milestone, reached := range result.Milestones {
		count(r.Reached, result.Run.Protocol+": "+milestone, reached)
	}
	for _, v := range result.Verdicts {
		if v.Invariant || v.Property == property.Linearizable {
			name := result.Run.Protocol + ": " + v.Property
			r.Tested[name] += map[bool]uint64{false: 1, true: 0}[v.IsVacuous()]
		}
	}
}

// count makes sure that counts has the key, and increments it if occurred is true.
func count(counts map[string]uint64, key string, occurred bool) {
	if counts[key] += 0; occurred {
		counts[key]++
	}
}
