// Package bench measures the speed of the simulator and of the model checker on this machine. It
// changes GOMAXPROCS while it measures, so the process should do nothing else at the same time.
package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Options says how much work a benchmark does, and where it reports its progress.
type Options struct {
	// Rounds is how often each measurement is taken. It must be positive.
	Rounds int
	// Steps is how many simulation steps the simulator benchmark (the function Simulator) executes
	// in each round. That benchmark requires it to be positive.
	Steps int
	// Seeds is how many random seeds the simulator benchmark runs in each round. That benchmark
	// requires it to be positive.
	Seeds int
	// Progress, if not nil, is called before each round with the name of the measurement and the
	// round's number, which starts at 1.
	Progress func(name string, round int)
	// OnSingleCore, if not nil, is called when the simulator benchmark skips its comparison of one
	// CPU core with two, because only one is available.
	OnSingleCore func()
}

// Measurement holds the values of one benchmarked quantity, such as steps per second, from several
// repetitions (rounds), with their median and range.
type Measurement struct {
	// Name identifies the quantity, such as "zab with trace".
	Name string `json:"name"`
	// Unit is the unit of the values, such as "steps/s".
	Unit string `json:"unit"`
	// About says under which conditions the quantity was measured.
	About string `json:"about"`
	// N is the number of values.
	N int `json:"n"`
	// Median is the median of the values.
	Median float64 `json:"median"`
	// Min is the smallest value.
	Min float64 `json:"min"`
	// Max is the largest value.
	Max float64 `json:"max"`
	// Values holds the values in the order of the rounds.
	Values []float64 `json:"values"`
}

// summarize computes the count, median, minimum and maximum of a benchmark's samples. There must be
// at least one sample.
func (f *Measurement) summarize() {
	sorted := slices.Sorted(slices.Values(f.Values))
	f.N = len(sorted)
	f.Min, f.Median, f.Max = sorted[0], (sorted[(f.N-1)/2]+sorted[f.N/2])/2, sorted[f.N-1]
}

// Simulator measures the simulator's speed for every protocol that r knows, both with and without
// the correctness checkers. If a measurement fails or ctx ends, it returns the completed
// measurements and the error.
func Simulator(ctx context.Context, r *runner.Runner, options Options) ([]Measurement, error) {
	if min(options.Rounds, options.Steps, options.Seeds) < 1 {
		return nil, errors.New("bench: Rounds, Steps and Seeds must be positive")
	}
	b := &session{ctx: ctx, runner: r, options: options, figures: []Measurement{}}
	b.measureSimulator()
	return b.figures, b.err
}

// ModelChecker benchmarks the model checker on reference models. If a measurement fails or ctx
// ends, it returns the completed measurements and the error.
func ModelChecker(ctx context.Context, options Options) ([]Measurement, error) {
	if options.Rounds < 1 {
		return nil, errors.New("bench: Rounds must be positive")
	}
	b := &session{ctx: ctx, options: options, figures: []Measurement{}}
	b.measureModelChecker()
	return b.figures, b.err
}

// session collects the results of one series of benchmarks. After the first error, or once ctx has
// ended, its methods measure nothing more.
type session struct {
	ctx     context.Context
	runner  *runner.Runner // It is nil when the model checker is measured.
	options Options
	figures []Measurement
	err     error
}

// measure runs one benchmark Options.Rounds times, by calling runRound, and appends the results to
// b.figures. figures names the quantities that the benchmark measures. Each call of runRound must
// return a value for each of them, in the same order; further values are ignored.
func (b *session) measure(runRound func(round int) ([]float64, error), figures ...Measurement) {
	for round := 0; round < b.options.Rounds && b.err == nil; round++ {
		if b.options.Progress != nil {
			b.options.Progress(figures[0].Name, round+1)
		}
		measured, err := runRound(round)
		b.err = cmp.Or(b.ctx.Err(), err)
		for i := 0; i < len(figures) && b.err == nil; i++ {
			figures[i].Values = append(figures[i].Values, measured[i])
			figures[i].summarize()
		}
	}
	if b.err == nil {
		b.figures = append(b.figures, figures...)
	}
}

// measureAlternating runs one repetition of a benchmark that has n variants, at most 3. It calls
// the callback `measure` for each variant, and returns the results indexed by variant. The argument
// `round` numbers the repetition. In odd rounds the variants run in reverse order, so that a drift
// in the machine's speed favours none.
func measureAlternating(round, n int, measure func(i int) (float64, error)) (values [3]float64, err error) {
	for k := 0; k < n && err == nil; k++ {
		i := []int{k, n - 1 - k}[round%2]
		values[i], err = measure(i)
	}
	return values, err
}

// measureSimulator benchmarks the simulator. It measures the steps per second of every protocol
// with property checking off, and then the speed of fully checked simulations of the scenario
// zab-partition.
func (b *session) measureSimulator() {
	speed := func(protocol string, traced io.Writer, figures ...Measurement) {
		b.measure(func(int) ([]float64, error) {
			perSecond, allocations, err := b.runner.Benchmark(b.ctx, protocol, uint64(b.options.Steps), traced)
			return []float64{perSecond, allocations}, err
		}, figures...)
	}
	speed("zab", nil,
		Measurement{Name: "zab", Unit: "steps/s", About: "three Zab nodes under load, one core, no trace, no checks"},
		Measurement{Name: "zab allocations", Unit: "per step", About: "in the same run"})
	speed("zab", io.Discard, Measurement{Name: "zab with trace", Unit: "steps/s", About: "the same, writing a trace"})
	for _, p := range b.runner.Catalog {
		if p.Name != "zab" {
			speed(p.Name, nil,
				Measurement{Name: p.Name, Unit: "steps/s", About: "three " + p.Name + " nodes under the same load, one core, no trace, no checks"},
				Measurement{Name: p.Name + " allocations", Unit: "per step", About: "in the same run"})
		}
	}
	scenario, err := b.runner.LoadBuiltin("zab-partition")
	if b.err = cmp.Or(b.err, err); b.err == nil {
		b.measureCheckedRun(scenario)
		b.measureSweepScaling(scenario)
	}
}

// measureCheckedRun benchmarks a simulation with all property checks on, on one core. If the
// scenario defines several configurations (runs), it uses the one with the largest cluster.
func (b *session) measureCheckedRun(scenario *spec.Scenario) {
	run := slices.MaxFunc(scenario.Runs, func(a, b spec.Run) int { return len(a.Cluster.Nodes) - len(b.Cluster.Nodes) })
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	b.measure(func(int) ([]float64, error) {
		virtual, steps, started := 0.0, uint64(0), time.Now()
		for seed := range uint64(b.options.Seeds) {
			result, err := b.runner.Execute(b.ctx, scenario, &run, runner.Options{Seed: seed + 1, SkipHash: true, SkipEvents: true})
			if err != nil {
				return nil, err
			}
			virtual, steps = virtual+result.Duration.Seconds(), steps+result.Steps
		}
		took := time.Since(started).Seconds()
		return []float64{virtual / took, float64(steps) / took}, nil
	},
		Measurement{Name: "virtual time", Unit: "× real time", About: fmt.Sprintf("%s/%s with its own load, one core, with checks", scenario.Name, run.Name)},
		Measurement{Name: "checked run", Unit: "steps/s", About: "in the same run"})
}

// scalingSeedFactor multiplies Options.Seeds in the benchmark that compares one core with
// two. With few seeds, the last one would run alone for much of the time.
const scalingSeedFactor = 8

// measureSweepScaling measures how much faster a scenario is simulated with many seeds (a sweep) on
// two cores than on one. It runs one job per core, and the garbage collector shares those cores.
func (b *session) measureSweepScaling(scenario *spec.Scenario) {
	if runtime.GOMAXPROCS(0) < 2 {
		if b.options.OnSingleCore != nil {
			b.options.OnSingleCore()
		}
		return
	}
	options := sweep.Options{Scenarios: []*spec.Scenario{scenario}, From: 1, To: scalingSeedFactor * uint64(b.options.Seeds), Mode: sweep.BothModes}
	b.measure(func(round int) ([]float64, error) {
		took, err := measureAlternating(round, 2, func(i int) (float64, error) {
			options.Jobs = i + 1
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(options.Jobs))
			report, err := sweep.Run(b.ctx, b.runner, options)
			if err != nil {
				return 0, err
			}
			return report.Seconds, nil
		})
		return []float64{took[0] / took[1], float64(options.To) / took[1] * time.Hour.Seconds()}, err
	},
		Measurement{Name: "sweep on two cores", Unit: "× one core", About: "zab-partition, scripted and swarm, one job per core"},
		Measurement{Name: "sweep", Unit: "seeds/h", About: "the same on two cores"})
}

// measureModelChecker benchmarks the model checker's speed and memory use on several built-in
// models.
func (b *session) measureModelChecker() {
	b.measureModel("twophase rms=8", 1)
	b.measureModel("paxoscommit-spec", 1)
	b.measureModel("register-paxos clients=3", 1)
	b.measureModel("register-abd network=ordered servers=3", 1)
	b.measureModel("register-abd network=ordered", 500)
}

// measureModel benchmarks the model checker on one built-in model. It measures one search with one
// worker, one search with two workers, and two independent searches at once. title is the model's
// name followed by its parameters, as in "twophase rms=8". Each measurement repeats the search as
// often as repetitions says.
func (b *session) measureModel(title string, repetitions int) {
	name, set, _ := strings.Cut(title, " ")
	all := reference.All()
	entry := all[slices.IndexFunc(all, func(d explore.Definition) bool { return d.Name == name })]
	model := func() (explore.Model, error) {
		model, _, err := entry.Build(protocols.ParseSettings(set))
		return model, err
	}
	figures := []Measurement{
		{Name: title, Unit: "states/s", About: "generated by one worker, breadth first, with traces"},
		{Name: title + ", memory", Unit: "bytes", About: "per distinct state, with traces"},
		{Name: title + ", two workers", Unit: "× one", About: "of the same"},
		{Name: title + ", two at once", Unit: "× one", About: "explorations that share nothing: what this machine allows"},
	}
	turns := []struct{ copies, workers int }{{1, 1}, {1, 2}, {2, 1}}
	if runtime.GOMAXPROCS(0) < 2 {
		figures, turns = figures[:2], turns[:1]
	}
	b.measure(func(round int) ([]float64, error) {
		var bytes [3]float64
		speed, err := measureAlternating(round, len(turns), func(i int) (speed float64, err error) {
			speed, bytes[i], err = reference.MeasureSpeed(b.ctx, model, turns[i].copies, turns[i].workers, repetitions)
			return speed, err
		})
		return []float64{speed[0], bytes[0], speed[1] / speed[0], speed[2] / speed[0]}, err
	}, figures...)
}
