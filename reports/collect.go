package reports

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
)

// Measurements holds the raw results of all runs for a report that compares protocols, before they
// are aggregated over the random seeds.
type Measurements struct {
	// rows holds the protocol configurations being compared, with their results.
	rows []Row
	// models lists the consistency models that are checked.
	models []Model
	seeds  []uint64
	// isRecorded is true if the results come from existing histories of client operations and not
	// from simulations. There are then no seeds.
	isRecorded bool
	// realRows holds the runs of real servers, quorumlab's own first.
	realRows []realRow
}

// Seeds returns the random seeds with which all simulations for the report were completed.
func (m *Measurements) Seeds() []uint64 { return m.seeds }

// Collect gathers the data for a report that compares protocols. Each of rows is a protocol with a
// choice of parameters and a list of simulations, such as a partition and a crash. Collect runs
// every simulation with each of seeds, on all cores. The result does not depend on the number of
// cores. If ctx ends early, Collect returns the results of the seeds completed so far together with
// the error. If progress is not nil, it is called after each run, never concurrently.
func Collect(ctx context.Context, lab *scenarios.Lab, rows []Row, seeds []uint64, progress func(done, total int)) (*Measurements, error) {
	m := &Measurements{rows: slices.Clone(rows), models: modelHierarchy(slices.ContainsFunc(rows, Row.hasTransactions))}
	type job struct {
		row *Row
		// phase is nil for the experiment on visibility.
		phase   *Phase
		samples *[]sample
	}
	var jobs []job // These are repeated for each seed.
	for r := range m.rows {
		row := &m.rows[r]
		protocol, _ := lab.ProtocolOf(row.Phases[0].Run)
		row.IsCommitProtocol = protocol.Sharded
		row.places = placesToProbe(row.Phases[0].Run, protocol)
		row.samples = make([][]sample, len(row.Phases))
		for p := range row.Phases {
			jobs = append(jobs, job{row, &row.Phases[p], &row.samples[p]})
		}
		if row.places != nil {
			jobs = append(jobs, job{row, nil, &row.visibility})
		}
	}
	samples := make([]*sample, len(seeds)*len(jobs)) // Ordered by seed, so that an interrupted report has all rows.
	var mu sync.Mutex
	done := 0
	err := runner.Parallel(ctx, runtime.GOMAXPROCS(0), uint64(len(samples)), func(ctx context.Context, i uint64) error {
		j, seed := jobs[int(i)%len(jobs)], seeds[int(i)/len(jobs)]
		s, err := j.row.measure(ctx, lab, j.phase, seed, m.models)
		if err != nil {
			return fmt.Errorf("%s, seed %d: %w", j.row.ID, seed, err)
		}
		if seed != seeds[0] { // Only the plot of latencies needs these, and it shows the first seed.
			s.ops, s.service().ops = nil, nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		mu.Lock()
		defer mu.Unlock()
		if samples[i], done = s, done+1; progress != nil {
			progress(done, len(samples))
		}
		return nil
	})
	for _, seed := range seeds {
		if slices.Contains(samples[:len(jobs)], nil) {
			break
		}
		for i, j := range jobs {
			*j.samples = append(*j.samples, *samples[i])
		}
		m.seeds, samples = append(m.seeds, seed), samples[len(jobs):]
	}
	return m, err
}

// measure executes one phase with one seed, as it is written, without requests after its faults, and with probes.
// If phase is nil, it measures visibility.
func (r *Row) measure(ctx context.Context, lab *scenarios.Lab, phase *Phase, seed uint64, models []Model) (*sample, error) {
	if phase == nil {
		return r.measureVisibility(ctx, lab, seed, models)
	}
	options := runner.Options{Seed: seed, SkipHash: true, SkipEvents: true, GroundTruth: true, Cost: !phase.hasFaults()}
	result, err := lab.Execute(ctx, r.Scenario, keepingNotes(*phase.Run), options)
	if err != nil {
		return nil, err
	}
	s := measureRun(ctx, result, seed, models)
	if result.Failure != nil {
		return s, nil
	}
	options = runner.Options{Seed: seed, SkipHash: true, SkipEvents: true, GroundTruth: true, MaxSearchSteps: 1} // The verdicts are not used.
	for _, run := range newQuietRuns(result) {
		if len(phase.Run.Random) == 0 || s.convergenceMillis == nil {
			break
		}
		quiet, err := lab.Execute(ctx, r.Scenario, run, options)
		if err != nil {
			return nil, err
		}
		s.includeQuietRun(newSample(quiet, seed).measureReplicas(quiet.GroundTruth))
		s.steps += quiet.Steps
		s.failure = cmp.Or(s.failure, quiet.Failure)
	}
	if r.places == nil {
		return s, nil
	}
	run := newProbedRun(*phase.Run, r.places)
	interval := run.addRegularProbes(probingPeriod(s, r.places[0].workload))
	if run.probeClients == nil {
		return s, nil
	}
	options.GroundTruth = false
	if result, err = lab.Execute(ctx, r.Scenario, keepingNotes(run.Run), options); err != nil {
		return nil, err
	}
	s.probed = measureProbes(result, run, interval)
	s.steps += result.Steps
	s.failure = cmp.Or(s.failure, result.Failure)
	return s, nil
}

// hasTransactions reports whether clients run list-append transactions in any of the simulations of
// this protocol configuration.
func (r Row) hasTransactions() bool {
	return slices.ContainsFunc(r.Phases, func(p Phase) bool { return runner.HasTransactions(p.Run) })
}

// Recording is a history of client operations that was read from a file, such as one that Jepsen
// wrote, to be measured in a report.
type Recording struct {
	// Name is the name of the file.
	Name string
	// History holds the operations other than transactions.
	History history.History
	// Transactions holds the transactions, which are checked against the isolation levels.
	Transactions history.History
	// HasRegisterTxns is true if the transactions write registers instead of appending to lists.
	HasRegisterTxns bool
	// Initial holds the values that the keys had before the first operation.
	Initial map[string]history.Value
	// Faults lists the faults that the file records.
	Faults []history.Fault
	// Clock is the unit of the times in the history.
	Clock history.Clock
}

// recordedSettleTime is how long after the last fault reads may still disagree without violating
// eventual consistency. It applies to histories that are read from a file, such as Jepsen's, rather
// than simulated.
const recordedSettleTime = 2 * time.Second

// MeasureRecordings measures histories of client operations that were read from files. Each becomes
// one row of the report's tables. Quantities that need the internal state of the nodes stay
// unknown, and so do all durations if a history has no timestamps.
func MeasureRecordings(ctx context.Context, recordings []Recording) (*Measurements, error) {
	hasTransactions := slices.ContainsFunc(recordings, func(r Recording) bool { return r.Transactions != nil })
	m := &Measurements{models: modelHierarchy(hasTransactions), isRecorded: true}
	for _, r := range recordings {
		s := r.measure()
		s.modelResults = r.check(ctx, m.models)
		m.rows = append(m.rows, Row{
			Configuration: Configuration{ID: r.Name, Title: i18n.Plain(r.Name)}, Phases: []Phase{{Name: phaseMain}}, samples: [][]sample{{s}},
		})
	}
	return m, ctx.Err()
}

// measure returns the availability, the latency and the staleness of reads that the recorded client
// history shows.
func (r *Recording) measure() sample {
	ops := measure.FromHistory(slices.Concat(r.History, r.Transactions))
	s := sample{ops: ops}
	for i := range ops {
		ops[i].Side = cmp.Or(ops[i].Side, sideAll)
		s.end = max(s.end, ops[i].Invoke)
		if ops[i].Return != history.Never {
			s.end = max(s.end, ops[i].Return)
		}
	}
	s.setWindows()
	deadline := int64(time.Second)
	if r.Clock == history.LineNumbers {
		deadline = math.MaxInt64 / 2 // Without times, no operation is late.
	}
	var faults []measure.Window
	for _, f := range r.Faults {
		faults = append(faults, measure.Window{From: f.From, To: f.To})
	}
	s.faultWindows = measure.FaultWindows(faults, deadline, s.end)
	s.measureHistory()
	s.groups[bySide] = s.measureGroups(ops, deadline)
	if r.Clock == history.LineNumbers {
		s.groups[bySide].latencies, s.groups[bySide].timeline = nil, nil
		s.goodput = [3]*float64{}
		for i := range s.reads {
			s.reads[i].Age = 0
		}
	}
	return s
}

// check checks r, a history of client operations that was read from a file, against each of the
// given consistency models or isolation levels, and returns the results. models[0] must be
// linearizability.
func (r *Recording) check(ctx context.Context, models []Model) []checker.ModelResult {
	h := checker.MixedHistory{
		KVHistory:    checker.KVHistory{History: r.History, Initial: r.Initial, Search: history.Options{Clock: r.Clock}, SettleTime: int64(recordedSettleTime)},
		Transactions: r.Transactions, TxnModel: history.ListAppend(),
	}
	if r.HasRegisterTxns {
		h.TxnModel = history.RWRegister()
	}
	for _, f := range r.Faults {
		h.FaultsEnd = max(h.FaultsEnd, f.To)
	}
	if r.Transactions == nil { // A linearizable history needs no search for a sequential order.
		h.Linearizable = &checkModels(ctx, h, models[:1])[0]
	}
	return checkModels(ctx, h, models)
}
