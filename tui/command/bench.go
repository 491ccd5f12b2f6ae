package command

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"

	"github.com/spf13/cobra"
)

// benchedOn describes the machine that was measured.
type benchedOn struct {
	Schema int    `json:"schema"`
	Go     string `json:"go"`
	System string `json:"system"` // os/arch
	Cores  int    `json:"cores"`
}

func thisMachine() benchedOn {
	return benchedOn{1, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH, runtime.GOMAXPROCS(0)}
}

// benchReport is the JSON form of `bench --json`.
type benchReport struct {
	benchedOn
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

// newBench makes `bench`: the performance figures of this machine.
func newBench(l *lab) *cobra.Command {
	return family(&cobra.Command{
		Use:   "bench",
		Short: "Measure the speed of the simulator, the explorer or a real cluster",
	}, "", newBenchSim(l), newBenchExplore(l), newBenchKV(l))
}

// newBenchSim makes `bench sim`: the figures of the simulator.
func newBenchSim(l *lab) *cobra.Command {
	var options benchOptions
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Measure the simulator: steps per second, allocations, speed against real time, sweeps on all cores",
		Long: "Bench sim measures how many steps per second one core simulates: for three Zab nodes under\n" +
			"load, with and without a trace, and for three nodes of every other protocol. It also\n" +
			"measures how much faster than real time the five nodes of zab-partition run, including the\n" +
			"checks, and how a sweep scales to two cores (one and two cores take turns, so that other\n" +
			"load on the machine affects both). Each figure is the median of its rounds, with the\n" +
			"smallest and the largest.",
		Example: "  quorumlab bench sim\n  quorumlab bench sim --rounds 11 --json",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return l.bench(cmd.Context(), options, asJSON, func(b *bench) []func() ([]figure, error) {
				return []func() ([]figure, error){b.world, b.worldTraced, b.protocols, b.virtualTime, b.scaling}
			})
		},
	}
	countFlag(cmd, &options.rounds, "rounds", 5, 1, 1000, "how often to take each measurement")
	countFlag(cmd, &options.steps, "steps", 500_000, 1, 20_000_000, "steps to simulate in each round")
	countFlag(cmd, &options.seeds, "seeds", 8, 1, 10_000, "seeds to sweep in each round")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return cmd
}

// benchOptions is how much is measured.
type benchOptions struct {
	rounds, steps, seeds int
}

// bench measures.
type bench struct {
	lab     *lab
	ctx     context.Context
	options benchOptions
	line    *progress
}

// measure fills in a benchmark's figures: each round yields one value per figure.
func (b *bench) measure(what string, figures []figure, values func(round int) ([]float64, error)) ([]figure, error) {
	for round := range b.options.rounds {
		b.line.update(func() string { return fmt.Sprintf("measuring %s: round %d of %d", what, round+1, b.options.rounds) })
		measured, err := values(round)
		if err := cmp.Or(b.ctx.Err(), err); err != nil {
			return nil, err
		}
		for i, value := range measured {
			figures[i].Values = append(figures[i].Values, value)
		}
	}
	for i := range figures {
		figures[i].sumUp()
	}
	return figures, nil
}

// sumUp summarizes the values; there is at least one.
func (f *figure) sumUp() {
	sorted := slices.Sorted(slices.Values(f.Values))
	f.N = len(sorted)
	f.Min, f.Median, f.Max = sorted[0], (sorted[(f.N-1)/2]+sorted[f.N/2])/2, sorted[f.N-1]
}

// bench measures one thing after the other, and prints the figures.
func (l *lab) bench(ctx context.Context, options benchOptions, asJSON bool, measures func(*bench) []func() ([]figure, error)) error {
	b := &bench{lab: l, ctx: ctx, options: options, line: newProgress(l.streams)}
	report := benchReport{thisMachine(), []figure{}}
	for _, measure := range measures(b) {
		figures, err := measure()
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return internal(err)
		}
		report.Figures = append(report.Figures, figures...)
	}
	b.line.clear()
	l.show(asJSON, report, func() { report.print(l) })
	return ctx.Err()
}

func (r *benchReport) print(l *lab) {
	fmt.Fprintf(l.out, "%s, %s, %d cores; median of n (smallest to largest)\n", r.Go, r.System, r.Cores)
	widest := 22
	for _, f := range r.Figures {
		widest = max(widest, len(f.Name))
	}
	for _, f := range r.Figures {
		fmt.Fprintf(l.out, "  %-*s %12s %-12s n=%d (%s to %s)\n", widest, f.Name, number(f.Median), f.Unit, f.N, number(f.Min), number(f.Max))
		fmt.Fprintf(l.out, "  %-*s %s\n", widest, "", l.paint.faint(f.About))
	}
}

// number shows a figure with only its significant digits.
func number(x float64) string {
	if x >= 100 {
		return grouped(uint64(x))
	}
	return fmt.Sprintf("%.2f", x)
}
