package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/clustercmd"
)

// benchReport is the output of `bench sim --json` and `bench explore --json`.
type benchReport struct {
	cli.Machine
	Figures []measurement `json:"figures"`
}

// measurement holds the values of one benchmarked quantity, such as steps per second, from several
// repetitions (rounds), with their median and range.
type measurement struct {
	Name   string    `json:"name"`
	Unit   string    `json:"unit"`
	About  string    `json:"about"`
	N      int       `json:"n"`
	Median float64   `json:"median"`
	Min    float64   `json:"min"`
	Max    float64   `json:"max"`
	Values []float64 `json:"values"` // The values are in the order of the rounds.
}

// bench is the state of one benchmark command. After the first error or an interrupt, its methods
// measure nothing more.
type bench struct {
	*lab
	ctx                  context.Context
	rounds, steps, seeds int
	figures              []measurement
	err                  error
}

// newBench returns the command `bench`, whose subcommands measure performance on this machine.
func newBench(l *lab) *cobra.Command {
	b := &bench{lab: l, figures: []measurement{}}
	sim := b.completeCommand(b.measureSimulator, &cobra.Command{
		Use:   "sim",
		Short: "Measure the simulator: steps per second, allocations, speed against real time, sweeps on all cores",
		Long: "Bench sim measures how many steps per second one core simulates: for three Zab nodes under\n" +
			"load, with and without a trace, and for three nodes of every other protocol. It also\n" +
			"measures how much faster than real time the five nodes of zab-partition run, including the\n" +
			"checks, and how a sweep scales to two cores (one and two cores take turns, so that other\n" +
			"load on the machine affects both).",
	})
	cli.CountFlag(sim, &b.steps, "steps", 500_000, 1, 20_000_000, "steps to simulate in each round")
	cli.CountFlag(sim, &b.seeds, "seeds", 8, 1, 10_000, "seeds to sweep in each round")
	explorer := b.completeCommand(b.measureModelChecker, &cobra.Command{
		Use:   "explore",
		Short: "Measure the model checker: states per second on one core and on two, and bytes per state",
		Long: "Bench explore explores whole reference models from scratch, alternately on one core and on\n" +
			"two. For each it reports how many states it generates per second, how many bytes a\n" +
			"distinct state takes (including what is needed to reconstruct the run that leads to it),\n" +
			"and how much faster two cores are than one. To show what the machine itself allows, it\n" +
			"also runs two explorations that share nothing, one on each core, and reports how much\n" +
			"faster they are together than one alone. Models with few states finish before two workers\n" +
			"can share them.",
	})
	return cli.Group(&cobra.Command{Use: "bench", Short: "Measure the speed of the simulator, the model checker or a real cluster"}, "", sim, explorer, clustercmd.NewBenchKV(l.Env))
}

// completeCommand adds the common flags and help to cmd, a subcommand of `bench`, and returns cmd.
// When executed, cmd calls measure and then prints the measurements.
func (b *bench) completeCommand(measure func(), cmd *cobra.Command) *cobra.Command {
	cmd.Long += "\n\nEach figure is the median of its rounds, with the smallest and the largest."
	cmd.Example = "  quorumlab bench " + cmd.Use + " --rounds 11 --json"
	cmd.Args = cli.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		b.ctx = cmd.Context()
		if measure(); b.err != nil && b.ctx.Err() == nil {
			return cli.InternalError(b.err)
		}
		report := benchReport{cli.ThisMachine(), b.figures}
		b.PrintResult(report, func() { report.print(b.lab) })
		return b.ctx.Err()
	}
	cli.CountFlag(cmd, &b.rounds, "rounds", 5, 1, 1000, "how often to take each measurement")
	return b.WithJSONFlag(cmd)
}

// measure calls runRound as often as --rounds says, and adds the results to b.figures. figures
// describes the measured quantities. The i-th number that runRound returns is a sample of
// figures[i]; surplus numbers are ignored.
func (b *bench) measure(runRound func(round int) ([]float64, error), figures ...measurement) {
	for round := 0; round < b.rounds && b.err == nil; round++ {
		b.Progress.Update(fmt.Sprintf("measuring %s: round %d of %d", figures[0].Name, round+1, b.rounds))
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

// measureAlternating calls measure for each of n benchmark variants, at most 3, and returns the
// results by variant. round is the number of the benchmark's repetition. In odd rounds the variants
// run in reverse order, so that a drift in the machine's speed favours none.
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
func (b *bench) measureSimulator() {
	speed := func(protocol string, traced io.Writer, figures ...measurement) {
		b.measure(func(int) ([]float64, error) {
			perSecond, allocations, err := b.Benchmark(b.ctx, protocol, uint64(b.steps), traced)
			return []float64{perSecond, allocations}, err
		}, figures...)
	}
	speed("zab", nil,
		measurement{Name: "zab", Unit: "steps/s", About: "three Zab nodes under load, one core, no trace, no checks"},
		measurement{Name: "zab allocations", Unit: "per step", About: "in the same run"})
	speed("zab", io.Discard, measurement{Name: "zab with trace", Unit: "steps/s", About: "the same, writing a trace"})
	for _, p := range b.Catalog {
		if p.Name != "zab" {
			speed(p.Name, nil,
				measurement{Name: p.Name, Unit: "steps/s", About: "three " + p.Name + " nodes under the same load, one core, no trace, no checks"},
				measurement{Name: p.Name + " allocations", Unit: "per step", About: "in the same run"})
		}
	}
	scenario, err := b.LoadBuiltin("zab-partition")
	if b.err = cmp.Or(b.err, err); b.err == nil {
		b.measureCheckedRun(scenario)
		b.measureSweepScaling(scenario)
	}
}

// measureCheckedRun benchmarks a simulation with all property checks on, on one core. If the
// scenario defines several configurations (runs), it uses the one with the largest cluster.
func (b *bench) measureCheckedRun(scenario *spec.Scenario) {
	run := slices.MaxFunc(scenario.Runs, func(a, b spec.Run) int { return len(a.Cluster.Nodes) - len(b.Cluster.Nodes) })
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	b.measure(func(int) ([]float64, error) {
		virtual, steps, started := 0.0, uint64(0), time.Now()
		for seed := range uint64(b.seeds) {
			result, err := b.Execute(b.ctx, scenario, &run, runner.Options{Seed: seed + 1, SkipHash: true})
			if err != nil {
				return nil, err
			}
			virtual, steps = virtual+result.Duration.Seconds(), steps+result.Steps
		}
		took := time.Since(started).Seconds()
		return []float64{virtual / took, float64(steps) / took}, nil
	},
		measurement{Name: "virtual time", Unit: "× real time", About: fmt.Sprintf("%s/%s with its own load, one core, with checks", scenario.Name, run.Name)},
		measurement{Name: "checked run", Unit: "steps/s", About: "in the same run"})
}

// scalingSeedFactor multiplies the value of --seeds in the benchmark that compares one core with
// two. With few seeds, the last one would run alone for much of the time.
const scalingSeedFactor = 8

// measureSweepScaling measures how much faster a scenario is simulated with many seeds (a sweep) on
// two cores than on one. It runs one job per core, and the garbage collector shares those cores.
func (b *bench) measureSweepScaling(scenario *spec.Scenario) {
	if runtime.GOMAXPROCS(0) < 2 {
		b.Hint("only one core: the scaling of a sweep is not measured")
		return
	}
	sweep := scenarios.SweepOptions{Scenarios: []*spec.Scenario{scenario}, From: 1, To: scalingSeedFactor * uint64(b.seeds), Mode: scenarios.BothModes}
	b.measure(func(round int) ([]float64, error) {
		took, err := measureAlternating(round, 2, func(i int) (float64, error) {
			sweep.Jobs = i + 1
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(sweep.Jobs))
			report, err := b.Sweep(b.ctx, sweep)
			if err != nil {
				return 0, err
			}
			return report.Seconds, nil
		})
		return []float64{took[0] / took[1], float64(sweep.To) / took[1] * time.Hour.Seconds()}, err
	},
		measurement{Name: "sweep on two cores", Unit: "× one core", About: "zab-partition, scripted and swarm, one job per core"},
		measurement{Name: "sweep", Unit: "seeds/h", About: "the same on two cores"})
}

// measureModelChecker benchmarks the model checker's speed and memory use on several built-in
// models.
func (b *bench) measureModelChecker() {
	b.measureModel("twophase rms=8", 1)
	b.measureModel("paxoscommit-spec", 1)
	b.measureModel("register-paxos clients=3", 1)
	b.measureModel("register-abd network=ordered servers=3", 1)
	b.measureModel("register-abd network=ordered", 500)
}

// measureModel benchmarks the model checker on one model: with one worker, with two workers, and as
// two independent searches. title is the model's name followed by its parameters, as in "twophase
// rms=8". repetitions is the number of searches in each sample.
func (b *bench) measureModel(title string, repetitions int) {
	name, set, _ := strings.Cut(title, " ")
	entry, err := b.findModel(name, "")
	b.err = cmp.Or(b.err, err)
	model := func() (explore.Model, error) {
		model, _, err := entry.Build(protocols.ParseSettings(set))
		return model, err
	}
	figures := []measurement{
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

// print writes the benchmark results as a table.
func (r *benchReport) print(l *lab) {
	fmt.Fprintf(l.Out, "%s, %s, %d cores; median of n (smallest to largest)\n", r.Go, r.System, r.Cores)
	widest := 22
	for _, f := range r.Figures {
		widest = max(widest, len(f.Name))
	}
	for _, f := range r.Figures {
		fmt.Fprintf(l.Out, "  %-*s %12s %-12s n=%d (%s to %s)\n", widest, f.Name, cli.FormatFloat(f.Median), f.Unit, f.N, cli.FormatFloat(f.Min), cli.FormatFloat(f.Max))
		fmt.Fprintf(l.Out, "  %-*s %s\n", widest, "", l.Paint.Faint(f.About))
	}
}

// summarize computes the count, median, minimum and maximum of a benchmark's samples. There must be
// at least one sample.
func (f *measurement) summarize() {
	sorted := slices.Sorted(slices.Values(f.Values))
	f.N = len(sorted)
	f.Min, f.Median, f.Max = sorted[0], (sorted[(f.N-1)/2]+sorted[f.N/2])/2, sorted[f.N-1]
}
