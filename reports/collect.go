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
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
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

// Collect gathers the data for a report. It runs every phase of every row with each of seeds, and with the leader at
// each node that can have it, on all cores. Failures are aimed at the steps of a transfer with the first seed. The result does not depend on the number of cores. If ctx ends early,
// Collect returns the results of the seeds completed so far together with the error. If progress is not nil, it is
// called after each run, never concurrently.
func Collect(ctx context.Context, lab *scenarios.Lab, rows []Row, seeds []uint64, progress func(done, total int)) (*Measurements, error) {
	m := &Measurements{rows: slices.Clone(rows), models: modelsFor(rows)}
	chooseQuestions(lab, m.rows)
	var jobs []job // These are repeated for each seed.
	for r := range m.rows {
		jobs = append(jobs, m.rows[r].plan(lab)...)
	}
	if err := m.playAimedFailures(ctx, lab, seeds[0]); err != nil {
		return m, err
	}
	samples := make([]*sample, len(seeds)*len(jobs)) // Ordered by seed, so that an interrupted report has all rows.
	var mu sync.Mutex
	done := 0
	err := runner.Parallel(ctx, runtime.GOMAXPROCS(0), uint64(len(samples)), func(ctx context.Context, i uint64) error {
		j, seed := jobs[int(i)%len(jobs)], seeds[int(i)/len(jobs)]
		s, err := j.measure(ctx, lab, seed, m.models)
		if err != nil {
			return fmt.Errorf("%s, seed %d: %w", j.row.ID, seed, err)
		}
		if seed != seeds[0] { // Only the plot of latencies needs these, and it shows the first seed.
			s.ops = nil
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
			j.phase.samples = append(j.phase.samples, *samples[i])
		}
		m.seeds, samples = append(m.seeds, seed), samples[len(jobs):]
	}
	for _, row := range pointersTo(m.rows) {
		if !row.hasKind(row.transferKind()) { // The design does not offer the workload's transactions.
			row.aimed = nil
		}
	}
	return m, err
}

// job is a run that a report repeats with every seed.
type job struct {
	row   *Row
	phase *Phase
	// leader is the node that is to lead, or 0.
	leader protocols.NodeID
}

// plan adds the report's own experiments to a row, and returns all its jobs.
func (r *Row) plan(lab *scenarios.Lab) (jobs []job) {
	r.Phases, r.experiments = slices.Clone(r.Phases), nil
	first := r.Phases[0].Run
	protocol, _ := lab.ProtocolOf(first)
	r.IsCommitProtocol = protocol.Sharded
	last := slices.MaxFunc(r.Phases, func(a, b Phase) int { return cmp.Compare(a.Run.FailureAt, b.Run.FailureAt) }) // It has all the set-up.
	if first.Targets != (spec.ServiceTargets{}) && !slices.ContainsFunc(r.Phases, func(p Phase) bool { return !p.hasFaults() }) {
		r.experiments = append(r.experiments, Phase{Name: phaseHealthy, Run: withoutFailure(*last.Run)})
	}
	if r.question == questionReplicas && !protocol.Sharded && len(registerClients(first)) > 0 {
		r.experiments = append(r.experiments, Phase{Name: phaseVisibility, Run: first})
	}
	if !r.isInComparison() && isKeyValue(first) && len(first.Servers()) > 1 {
		r.experiments = append(r.experiments, Phase{Name: phaseAddedPartition, Run: newPartitionRun(*first)})
	}
	for _, phases := range [][]Phase{r.Phases, r.experiments} {
		for p := range phases {
			leaders := leadersToTry(phases[p].Run, protocol)
			// The nodes of the built-in comparison are all alike, and its faults aim at the leader.
			if r.isInComparison() || phases[p].Name == phaseVisibility || phases[p].Name == phaseAddedPartition {
				leaders = []protocols.NodeID{0}
			}
			for _, leader := range leaders {
				jobs = append(jobs, job{r, &phases[p], leader})
			}
		}
	}
	return jobs
}

// newRun returns the job's run with one seed.
func (j job) newRun(ctx context.Context, lab *scenarios.Lab, seed uint64) (*streamedRun, error) {
	if j.phase.Name == phaseVisibility {
		return j.row.newVisibilityRun(ctx, lab, seed)
	}
	return withStream(lab, withPools(withLeader(*j.phase.Run, j.leader)), seed), nil
}

// measure executes the job with one seed.
func (j job) measure(ctx context.Context, lab *scenarios.Lab, seed uint64, models []Model) (*sample, error) {
	run, err := j.newRun(ctx, lab, seed)
	if err != nil {
		return nil, err
	}
	isOwn := !slices.Contains([]string{phaseHealthy, phaseVisibility, phaseAddedPartition}, j.phase.Name)
	options := runner.Options{Seed: seed, SkipHash: true, SkipEvents: true, GroundTruth: isOwn}
	options.Cost = isOwn && !j.phase.hasFaults() || j.phase.Name == phaseHealthy
	if j.row.question == questionTransfers {
		options.MaxSearchSteps = maxTransferSteps
	}
	result, err := lab.Execute(ctx, j.row.Scenario, keepingNotes(run.Run), options)
	if err != nil {
		return nil, err
	}
	if !isOwn || j.phase.aim != nil {
		models = models[:1]
	}
	s := measureRun(result, seed)
	s.check(ctx, result, run.joinSessions(result.History), models, options.MaxSearchSteps)
	s.placedLeader = j.leader
	s.isLeaderMisplaced = isLeaderMisplaced(result, j.phase.Run, j.leader, time.Duration(s.before.To))
	if j.phase.Name == phaseVisibility {
		s.visibility = measure.Visibility(result.History, int64(visibilityInterval(&run.Run)), visibilityPoints)
	}
	if result.Failure != nil || len(j.phase.Run.Random) == 0 {
		return s, nil
	}
	return s, j.repeat(ctx, lab, s, result)
}

// repeat executes the copies of a run that its sample needs: to see whether an outage ever ends, and to time convergence.
func (j job) repeat(ctx context.Context, lab *scenarios.Lab, s *sample, result *runner.Result) error {
	execute := func(run *spec.Run, withTruth bool) (*runner.Result, error) { // The verdicts are not used.
		options := runner.Options{Seed: s.seed, SkipHash: true, SkipEvents: true, GroundTruth: withTruth, MaxSearchSteps: 1}
		repeated, err := lab.Execute(ctx, j.row.Scenario, run, options)
		if err == nil {
			s.steps, s.failure = s.steps+repeated.Steps, cmp.Or(s.failure, repeated.Failure)
		}
		return repeated, err
	}
	if run := s.newLongerRun(result); run != nil {
		longer, err := execute(run, false)
		if err != nil {
			return err
		}
		s.includeLongerRun(longer)
	}
	for _, run := range newQuietRuns(result, s.faults) {
		if s.convergenceMillis == nil {
			break
		}
		quiet, err := execute(run, true)
		if err != nil {
			return err
		}
		s.includeQuietRun(newSample(quiet, s.seed).measureReplicas(quiet.GroundTruth))
	}
	return nil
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
			ID: r.Name, Title: i18n.Plain(r.Name), question: questionReplicas, Phases: []Phase{{Name: phaseMain, samples: []sample{s}}},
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
	s.setWindows(0)
	if s.deadline = int64(time.Second); r.Clock == history.LineNumbers {
		s.deadline = math.MaxInt64 / 4 // Without times, no operation is late.
	}
	faults := mapOf(r.Faults, func(f history.Fault) measure.Window { return measure.Window{From: f.From, To: f.To} })
	s.faultWindows = measure.FaultWindows(faults, s.deadline, s.end)
	s.measureHistory()
	if r.Clock != history.LineNumbers {
		s.softStateMillis = softState(r.History, s.lostIDs)
	}
	var places []place
	for i := range ops {
		findOrAppend(&places, func(p *place) bool { return p.name == ops[i].Side }, place{name: ops[i].Side})
	}
	s.measurePlaces(places, func(op *measure.Operation) int {
		return slices.IndexFunc(places, func(p place) bool { return p.name == op.Side })
	})
	if r.Clock == history.LineNumbers {
		s.ops = nil
		for i := range s.places {
			s.places[i].waits, s.places[i].strip = nil, Strip{}
		}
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
		History: r.History, Initial: r.Initial, Search: history.Options{Clock: r.Clock}, SettleTime: int64(recordedSettleTime),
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
