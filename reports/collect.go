package reports

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"quorumlab/checker/linear"
	"quorumlab/checker/measure"
	"quorumlab/scenarios"
)

// Collected holds the measurements for the rows of a report.
type Collected struct {
	rows    []Row
	models  []Model
	seeds   []uint64
	samples [][][]sample // by row, phase and seed
	history bool         // it is recorded: there are no seeds
}

// Collect runs all rows with all seeds, on all cores. If the context ends early, the first
// complete seeds are returned with its error. progress, if not nil, is told how many runs
// are done, by one goroutine at a time. Equal rows and seeds give equal results, whatever
// the number of cores.
func Collect(ctx context.Context, lab *scenarios.Lab, rows []Row, seeds []uint64, progress func(done, of int)) (*Collected, error) {
	c := &Collected{rows: rows, models: Models(), seeds: seeds}
	if transact(rows) {
		c.models = append(c.models, isolationModels()...)
	}
	type job struct{ row, phase, seed int }
	var jobs []job
	for r := range rows {
		c.samples = append(c.samples, make([][]sample, len(rows[r].Phases)))
		for p := range rows[r].Phases {
			c.samples[r][p] = make([]sample, len(seeds))
		}
	}
	left := make([]int, len(seeds)) // runs to do of each seed
	for s := range seeds {          // seed by seed, so that who interrupts it has all rows
		for r := range rows {
			for p := range rows[r].Phases {
				jobs = append(jobs, job{r, p, s})
				left[s]++
			}
		}
	}
	var lock sync.Mutex
	done := 0
	err := scenarios.Each(ctx, runtime.GOMAXPROCS(0), uint64(len(jobs)), func(ctx context.Context, i uint64) error {
		j := jobs[i]
		s, err := c.one(ctx, lab, &rows[j.row], rows[j.row].Phases[j.phase], seeds[j.seed])
		if err != nil {
			return err
		}
		if j.seed > 0 { // the plots show one run
			s.ops, s.levels = nil, nil
		}
		lock.Lock()
		defer lock.Unlock()
		c.samples[j.row][j.phase][j.seed] = s
		left[j.seed]--
		done++
		if progress != nil {
			progress(done, len(jobs))
		}
		return nil
	})
	c.truncate(left)
	return c, err
}

// truncate keeps the seeds before the first that still has a run to do.
func (c *Collected) truncate(left []int) {
	whole := slices.IndexFunc(left, func(n int) bool { return n > 0 })
	if whole < 0 {
		return
	}
	c.seeds = c.seeds[:whole]
	for r := range c.samples {
		for p := range c.samples[r] {
			c.samples[r][p] = c.samples[r][p][:whole]
		}
	}
}

// Seeds returns the seeds with which everything was run.
func (c *Collected) Seeds() []uint64 { return c.seeds }

func (c *Collected) one(ctx context.Context, lab *scenarios.Lab, row *Row, phase string, seed uint64) (sample, error) {
	options := scenarios.Options{Seed: seed, Hashless: true, Truth: true, Cost: row.costs(phase)}
	result, err := lab.Execute(ctx, row.Scenario, row.run(phase), options)
	if err != nil {
		return sample{}, fmt.Errorf("%s, %s, seed %d: %w", row.ID, phase, seed, err)
	}
	return measured(ctx, result, seed, c.models), ctx.Err()
}

// costs reports whether a row's costs are counted in a phase.
func (r *Row) costs(phase string) bool { return phase == costAt || len(r.Phases) == 1 }

// Recording is a history from elsewhere.
type Recording struct {
	Name    string // of its file
	History linear.History
	// Transactions on lists are judged by the levels of isolation instead.
	Transactions linear.History
	Registers    bool // they write registers, and append to no lists
	// Initial holds the keys' initial values, Faults the faults that struck.
	Initial map[string]linear.Value
	Faults  []linear.Fault
	Clock   linear.Clock
}

// Recorded measures histories, one row each. Anything only an observer could know stays
// unknown, as do all timings if a history has no times.
func Recorded(ctx context.Context, recordings []Recording) (*Collected, error) {
	c := &Collected{models: Models(), history: true}
	if slices.ContainsFunc(recordings, func(r Recording) bool { return r.Transactions != nil }) {
		c.models = append(c.models, isolationModels()...)
	}
	for _, recording := range recordings {
		c.rows = append(c.rows, Row{
			Contender: Contender{ID: recording.Name, Title: recording.Name}, Phases: []string{"recorded"},
		})
		c.samples = append(c.samples, [][]sample{{recordedSample(ctx, &recording, c.models)}})
	}
	return c, ctx.Err()
}

func recordedSample(ctx context.Context, r *Recording, models []Model) sample {
	ops := measure.Of(slices.Concat(r.History, r.Transactions))
	var s sample
	for i := range ops {
		if ops[i].Side == "" {
			ops[i].Side = SideAll
		}
		s.end = max(s.end, ops[i].Invoke)
		if ops[i].Return != linear.Never {
			s.end = max(s.end, ops[i].Return)
		}
	}
	s.windows(ops)
	deadline := int64(time.Second)
	if r.Clock == linear.Lines {
		deadline = math.MaxInt64 / 2 // there are no times to be late by
	}
	var struck []measure.Window
	quiet := int64(0)
	for _, f := range r.Faults {
		struck, quiet = append(struck, measure.Window{From: f.From, To: f.To}), max(quiet, f.To)
	}
	s.lasting = measure.Struck(struck, deadline, s.end)
	s.clientSide(ops, deadline)
	if r.Clock == linear.Lines {
		s.latencies, s.rates, s.timeline = nil, [3]*float64{}, nil
		for i := range s.reads {
			s.reads[i].Age, s.reads[i].Since = 0, -1
		}
	}
	s.ops = ops
	model := linear.ListAppend()
	if r.Registers {
		model = linear.RWRegister()
	}
	h := newJudged(ctx, r.History, r.Transactions, model, r.Initial, r.Clock)
	h.Quiet = quiet
	if r.Transactions == nil {
		h.linearizable = new(h.inOrder(ctx))
	}
	s.verdicts = h.all(ctx, models)
	return s
}
