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

// benchReport is the JSON form of `bench --json`.
type benchReport struct {
	cli.Machine
	Figures []figure `json:"figures"`
}

// figure is one measured number: the median of several rounds, and their
// spread.
type figure struct {
	Name   string    `json:"name"`
	Unit   string    `json:"unit"`
	About  string    `json:"about"`
	N      int       `json:"n"`
	Median float64   `json:"median"`
	Min    float64   `json:"min"`
	Max    float64   `json:"max"`
	Values []float64 `json:"values"` // in the order measured
}

// bench takes measurements. After the first error, or an interruption, it takes no more.
type bench struct {
	*lab
	ctx                  context.Context
	rounds, steps, seeds int
	figures              []figure
	err                  error
}

// newBench makes `bench`: the performance figures of this machine.
func newBench(l *lab) *cobra.Command {
	b := &bench{lab: l, figures: []figure{}}
	sim := b.measuring(b.simulator, &cobra.Command{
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
	explorer := b.measuring(b.explorer, &cobra.Command{
		Use:   "explore",
		Short: "Measure the explorer: states per second on one core and on two, and bytes per state",
		Long: "Bench explore explores whole reference models from scratch, alternately on one core and on\n" +
			"two. For each it reports how many states it generates per second, how many bytes a\n" +
			"distinct state takes (including what is needed to reconstruct the run that leads to it),\n" +
			"and how much faster two cores are than one. To show what the machine itself allows, it\n" +
			"also runs two explorations that share nothing, one on each core, and reports how much\n" +
			"faster they are together than one alone. Models with few states finish before two workers\n" +
			"can share them.",
	})
	return cli.Group(&cobra.Command{Use: "bench", Short: "Measure the speed of the simulator, the explorer or a real cluster"}, "", sim, explorer, clustercmd.NewBenchKV(l.Env))
}

// measuring completes a verb that takes measurements and prints their figures.
func (b *bench) measuring(measure func(), cmd *cobra.Command) *cobra.Command {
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

// measure adds figures, for which each round yields a value; further values are ignored.
func (b *bench) measure(values func(round int) ([]float64, error), figures ...figure) {
	for round := 0; round < b.rounds && b.err == nil; round++ {
		b.Progress.Update("measuring %s: round %d of %d", figures[0].Name, round+1, b.rounds)
		measured, err := values(round)
		b.err = cmp.Or(b.ctx.Err(), err)
		for i := 0; i < len(figures) && b.err == nil; i++ {
			figures[i].Values = append(figures[i].Values, measured[i])
			figures[i].sumUp()
		}
	}
	if b.err == nil {
		b.figures = append(b.figures, figures...)
	}
}

// inTurn takes n measurements that are to be compared, in reverse order every other round: the
// speed of a shared machine varies within seconds.
func inTurn(round, n int, measure func(i int) (float64, error)) (values [3]float64, err error) {
	for k := 0; k < n && err == nil; k++ {
		i := []int{k, n - 1 - k}[round%2]
		values[i], err = measure(i)
	}
	return values, err
}

// simulator measures the bare worlds of all protocols, and then whole runs.
func (b *bench) simulator() {
	speed := func(protocol string, traced io.Writer, figures ...figure) {
		b.measure(func(int) ([]float64, error) {
			perSecond, allocations, err := b.Benchmark(b.ctx, protocol, uint64(b.steps), traced)
			return []float64{perSecond, allocations}, err
		}, figures...)
	}
	speed("zab", nil,
		figure{Name: "world", Unit: "steps/s", About: "three Zab nodes under load, one core, no trace, no checks"},
		figure{Name: "world allocations", Unit: "a step", About: "of the same"})
	speed("zab", io.Discard, figure{Name: "world with trace", Unit: "steps/s", About: "the same, writing a trace"})
	for _, p := range b.Catalog {
		if p.Name != "zab" {
			speed(p.Name, nil,
				figure{Name: p.Name, Unit: "steps/s", About: "three " + p.Name + " nodes under the same load as world, one core, no trace, no checks"},
				figure{Name: p.Name + " allocations", Unit: "a step", About: "of the same"})
		}
	}
	scenario, err := b.LoadBuiltin("zab-partition")
	if b.err = cmp.Or(b.err, err); b.err == nil {
		b.virtualTime(scenario)
		b.scaling(scenario)
	}
}

// virtualTime measures the run with most nodes as `sweep` does it, judges included.
func (b *bench) virtualTime(scenario *spec.Scenario) {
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
		figure{Name: "virtual time", Unit: "× real time", About: fmt.Sprintf("%s/%s with its own load, one core, with checks", scenario.Name, run.Name)},
		figure{Name: "judged run", Unit: "steps/s", About: "of the same"})
}

// scalingSeeds is the factor by which a sweep has more seeds than the other figures: with
// few seeds, the last one, running alone, would dominate.
const scalingSeeds = 8

// scaling measures a sweep on one core and on two, one job each. The garbage collector gets no
// core of its own.
func (b *bench) scaling(scenario *spec.Scenario) {
	if runtime.GOMAXPROCS(0) < 2 {
		b.Hint("only one core: the scaling of a sweep is not measured")
		return
	}
	sweep := scenarios.SweepOptions{Scenarios: []*spec.Scenario{scenario}, From: 1, To: scalingSeeds * uint64(b.seeds), Mode: scenarios.BothModes}
	b.measure(func(round int) ([]float64, error) {
		took, err := inTurn(round, 2, func(i int) (float64, error) {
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
		figure{Name: "sweep on two cores", Unit: "× one core", About: "zab-partition, scripted and swarm, one job per core"},
		figure{Name: "sweep", Unit: "seeds/h", About: "the same on two cores"})
}

// explorer measures reference models.
func (b *bench) explorer() {
	b.explored("twophase rms=8", 1)
	b.explored("paxoscommit-spec", 1)
	b.explored("register-paxos clients=3", 1)
	b.explored("register-abd network=ordered servers=3", 1)
	b.explored("register-abd network=ordered", 500)
}

// explored measures a model with one worker, with two, and twice at once. The title is its name
// and its settings; it is explored from scratch the given number of times per round.
func (b *bench) explored(title string, times int) {
	name, set, _ := strings.Cut(title, " ")
	entry, err := b.checkedEntry(name, "")
	b.err = cmp.Or(b.err, err)
	model := func() (explore.Model, error) {
		model, _, err := entry.Build(protocols.ParseSettings(set))
		return model, err
	}
	figures := []figure{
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
		speed, err := inTurn(round, len(turns), func(i int) (speed float64, err error) {
			speed, bytes[i], err = reference.MeasureSpeed(b.ctx, model, turns[i].copies, turns[i].workers, times)
			return speed, err
		})
		return []float64{speed[0], bytes[0], speed[1] / speed[0], speed[2] / speed[0]}, err
	}, figures...)
}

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

// sumUp summarizes the values; there is at least one.
func (f *figure) sumUp() {
	sorted := slices.Sorted(slices.Values(f.Values))
	f.N = len(sorted)
	f.Min, f.Median, f.Max = sorted[0], (sorted[(f.N-1)/2]+sorted[f.N/2])/2, sorted[f.N-1]
}
