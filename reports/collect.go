package reports

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
)

// Measurements holds the measurements for the rows of a report.
type Measurements struct {
	rows    []Row
	models  []Model
	seeds   []uint64
	history bool // it is recorded: there are no seeds
}

// Collect runs all rows with all seeds, on all cores. If the context ends early, the first
// complete seeds are returned with its error. progress, if not nil, is told how many runs
// are done, by one goroutine at a time. Equal rows and seeds give equal results, whatever
// the number of cores.
func Collect(ctx context.Context, lab *scenarios.Lab, rows []Row, seeds []uint64, progress func(done, of int)) (*Measurements, error) {
	c := &Measurements{rows: slices.Clone(rows), models: ladderOf(slices.ContainsFunc(rows, Row.transacts))}
	type job struct {
		row   *Row
		phase int
	}
	var jobs []job // of one seed
	for r := range c.rows {
		c.rows[r].samples = make([][]sample, len(rows[r].Phases))
		for p := range rows[r].Phases {
			jobs = append(jobs, job{&c.rows[r], p})
		}
	}
	all := make([]*sample, len(seeds)*len(jobs)) // seed by seed, so that an interrupted report has all rows
	var lock sync.Mutex
	done := 0
	err := runner.Parallel(ctx, runtime.GOMAXPROCS(0), uint64(len(all)), func(ctx context.Context, i uint64) error {
		j, seed := jobs[int(i)%len(jobs)], seeds[int(i)/len(jobs)]
		phase := j.row.Phases[j.phase]
		result, err := lab.Execute(ctx, j.row.Scenario, j.row.run(phase), runner.Options{Seed: seed, SkipHash: true, GroundTruth: true, Cost: j.row.costs(phase)})
		if err != nil {
			return fmt.Errorf("%s, %s, seed %d: %w", j.row.ID, phase, seed, err)
		}
		s := measured(ctx, result, seed, c.models)
		if seed != seeds[0] { // the plots show one run
			s.ops, s.levels = nil, nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		lock.Lock()
		defer lock.Unlock()
		if all[i], done = &s, done+1; progress != nil {
			progress(done, len(all))
		}
		return nil
	})
	for _, seed := range seeds {
		if slices.Contains(all[:len(jobs)], nil) {
			break
		}
		for i, j := range jobs {
			j.row.samples[j.phase] = append(j.row.samples[j.phase], *all[i])
		}
		c.seeds, all = append(c.seeds, seed), all[len(jobs):]
	}
	return c, err
}

// Seeds returns the seeds with which everything was run.
func (c *Measurements) Seeds() []uint64 { return c.seeds }

// costs reports whether a row's costs are counted in a phase.
func (r *Row) costs(phase string) bool { return phase == costAt || len(r.Phases) == 1 }

// Recording is a history from elsewhere.
type Recording struct {
	Name    string // of its file
	History history.History
	// Transactions on lists are judged by the levels of isolation instead.
	Transactions    history.History
	HasRegisterTxns bool // they write registers, and append to no lists
	// Initial holds the keys' initial values, Faults the faults that struck.
	Initial map[string]history.Value
	Faults  []history.Fault
	Clock   history.Clock
}

// MeasureRecordings measures histories, one row each. Anything only an observer could know stays
// unknown, as do all timings if a history has no times.
func MeasureRecordings(ctx context.Context, recordings []Recording) (*Measurements, error) {
	transact := slices.ContainsFunc(recordings, func(r Recording) bool { return r.Transactions != nil })
	c := &Measurements{models: ladderOf(transact), history: true}
	for _, recording := range recordings {
		c.rows = append(c.rows, Row{
			Configuration: Configuration{ID: recording.Name, Title: recording.Name}, Phases: []string{"recorded"},
			samples: [][]sample{{recordedSample(ctx, &recording, c.models)}},
		})
	}
	return c, ctx.Err()
}

func recordedSample(ctx context.Context, r *Recording, models []Model) sample {
	ops := measure.FromHistory(slices.Concat(r.History, r.Transactions))
	var s sample
	for i := range ops {
		if ops[i].Side == "" {
			ops[i].Side = SideAll
		}
		s.end = max(s.end, ops[i].Invoke)
		if ops[i].Return != history.Never {
			s.end = max(s.end, ops[i].Return)
		}
	}
	s.windows(ops)
	deadline := int64(time.Second)
	if r.Clock == history.LineNumbers {
		deadline = math.MaxInt64 / 2 // there are no times to be late by
	}
	var struck []measure.Window
	quiet := int64(0)
	for _, f := range r.Faults {
		struck, quiet = append(struck, measure.Window{From: f.From, To: f.To}), max(quiet, f.To)
	}
	s.lasting = measure.FaultWindows(struck, deadline, s.end)
	s.clientSide(ops, deadline)
	if r.Clock == history.LineNumbers {
		s.latencies, s.rates, s.timeline = nil, [3]*float64{}, nil
		for i := range s.reads {
			s.reads[i].Age, s.reads[i].SinceLatest = 0, -1
		}
	}
	s.ops = ops
	model := history.ListAppend()
	if r.HasRegisterTxns {
		model = history.RWRegister()
	}
	h := newJudged(ctx, r.History, r.Transactions, model, r.Initial, r.Clock)
	h.FaultsEnd = quiet
	if r.Transactions == nil {
		h.linearizable = new(h.inOrder(ctx))
	}
	s.verdicts = h.all(ctx, models)
	return s
}
