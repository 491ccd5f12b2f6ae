package command

import (
	"fmt"
	"io"
	"runtime"
	"time"

	"quorumlab/scenarios"
)

// benchProtocol is the protocol used to measure the simulator itself.
const benchProtocol = "zab"

// speed measures the bare world of a protocol.
func (b *bench) speed(what, protocol string, traced io.Writer, figures []figure) ([]figure, error) {
	return b.measure(what, figures, func(int) ([]float64, error) {
		perSecond, allocations, err := b.lab.Speed(b.ctx, protocol, uint64(b.options.steps), traced)
		return []float64{perSecond, allocations}[:len(figures)], err
	})
}

// world measures the bare world: nobody watches.
func (b *bench) world() ([]figure, error) {
	return b.speed("steps/s without trace", benchProtocol, nil, []figure{
		{Name: "world", Unit: "steps/s", About: "three Zab nodes under load, one core, no trace, no checks"},
		{Name: "world allocations", Unit: "a step", About: "of the same"},
	})
}

// worldTraced measures the world while a trace of it is made and thrown away.
func (b *bench) worldTraced() ([]figure, error) {
	return b.speed("steps/s with a trace", benchProtocol, io.Discard, []figure{
		{Name: "world with trace", Unit: "steps/s", About: "the same, writing a trace"},
	})
}

// protocols measures the bare world of each other protocol of the catalog.
func (b *bench) protocols() ([]figure, error) {
	var all []figure
	for _, protocol := range b.lab.Catalog {
		if protocol.Name == benchProtocol {
			continue
		}
		figures, err := b.speed("steps/s of "+protocol.Name, protocol.Name, nil, []figure{
			{Name: protocol.Name, Unit: "steps/s", About: "three " + protocol.Name + " nodes under the same load as world, one core, no trace, no checks"},
			{Name: protocol.Name + " allocations", Unit: "a step", About: "of the same"},
		})
		if err != nil {
			return nil, err
		}
		all = append(all, figures...)
	}
	return all, nil
}

// virtualTime measures a whole run as `sweep` does it, judges included.
func (b *bench) virtualTime() ([]figure, error) {
	scenario, err := b.lab.Shipped("zab-partition")
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	for i := range scenario.Runs {
		if len(scenario.Runs[i].Cluster.Nodes) == 5 {
			run = &scenario.Runs[i]
		}
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	return b.measure("virtual time", []figure{
		{Name: "virtual time", Unit: "× real time", About: fmt.Sprintf("zab-partition/%s with its own load, one core, with checks", run.Name)},
		{Name: "judged run", Unit: "steps/s", About: "of the same"},
	}, func(int) ([]float64, error) {
		virtual, steps, started := 0.0, uint64(0), time.Now()
		for seed := range uint64(b.options.seeds) {
			result, err := b.lab.Execute(b.ctx, scenario, run, scenarios.Options{Seed: seed + 1, Hashless: true})
			if err != nil {
				return nil, err
			}
			virtual, steps = virtual+result.Virtual.Seconds(), steps+result.Steps
		}
		took := time.Since(started).Seconds()
		return []float64{virtual / took, float64(steps) / took}, nil
	})
}

// scalingSeeds is the factor by which a sweep has more seeds than the other figures: with
// few seeds, the last one, running alone, would dominate.
const scalingSeeds = 8

// sweepOn sweeps on the given number of cores, one job each, and returns how long it took
// in seconds. The garbage collector gets no core of its own.
func (b *bench) sweepOn(cores int, sweep scenarios.Sweep) (float64, error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
	sweep.Jobs = cores
	report, err := b.lab.Sweep(b.ctx, sweep)
	if err != nil {
		return 0, err
	}
	return report.Seconds, b.ctx.Err()
}

// scaling measures a sweep on one core and on two, in turn, reversing the order every other
// round: the speed of a shared machine varies within seconds.
func (b *bench) scaling() ([]figure, error) {
	if runtime.GOMAXPROCS(0) < 2 {
		b.lab.hint("only one core: the scaling of a sweep is not measured")
		return nil, nil
	}
	scenario, err := b.lab.Shipped("zab-partition")
	if err != nil {
		return nil, err
	}
	sweep := scenarios.Sweep{From: 1, To: scalingSeeds * uint64(b.options.seeds), Mode: scenarios.BothModes}
	sweep.Scenarios = append(sweep.Scenarios, scenario)
	return b.measure("the scaling of a sweep", []figure{
		{Name: "sweep on two cores", Unit: "× one core", About: "zab-partition, scripted and swarm, one job per core"},
		{Name: "sweep", Unit: "seeds/h", About: "the same on two cores"},
	}, func(round int) ([]float64, error) {
		var took [2]float64
		for k := range took {
			i := (k + round) % len(took)
			if took[i], err = b.sweepOn(i+1, sweep); err != nil {
				return nil, err
			}
		}
		return []float64{took[0] / took[1], float64(sweep.To) / took[1] * time.Hour.Seconds()}, nil
	})
}
