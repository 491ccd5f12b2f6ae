package runner

import (
	"fmt"
	"hash/fnv"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/record"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
)

// Result is the outcome of one run of a scenario: the recorded client history and faults, the
// checker's verdicts, and a human-readable log.
type Result struct {
	record.Recording
	checker.Assessment
	// Run is the definition of the run that was executed, including the random operations that were
	// generated for it.
	Run spec.Run
	// Hash is the hash of the run's trace, or "" if Options.SkipHash was set.
	Hash string
	// StepHashes holds a hash of each step of a node; see Options.HashSteps.
	StepHashes []uint32
	// Cost holds the messages and fsyncs per operation. It is nil unless Options.Cost was set.
	Cost *cost.Cost
	// Events is the event log, ordered by time.
	Events []Event
	// Playback says when each fault and comment that the scenario schedules took place, and up to
	// which of them the scenario's commentary matches what happened.
	Playback nemesis.Playback
	// FinalState says whether the cluster ended quiet or stuck. It is set only for a narrated run in which the
	// user has intervened.
	FinalState i18n.Message
	// Unplayed describes the scheduled faults and actions that could not be executed, and why.
	Unplayed []i18n.Message
	// Unchecked lists the expectations that were not checked, and why.
	Unchecked []spec.Unchecked
	// Pauses lists the pauses that the fault preempt has caused in a program's goroutines.
	Pauses []Pause
	// Transcript is nil unless no seed can repeat the run. Saved as JSON, it takes the place of the subject's file.
	Transcript any
	// Maintenance summarizes the maintenance jobs on a real cluster, such as rolling restarts. It
	// is empty for a simulated run.
	Maintenance i18n.Message
}

// CitedSteps returns the numbers of the simulator steps that the verdicts give as evidence for
// violated properties.
func (r *Result) CitedSteps() (steps []uint64) {
	for _, v := range r.Verdicts {
		steps = append(steps, v.Steps()...)
	}
	return steps
}

// Tradeoffs lists the guarantees that the protocol gave up in the run, such as consistency or
// availability. A positive maxSides limits how many sides of a network partition are listed as
// unavailable.
func (r *Result) Tradeoffs(maxSides int) []i18n.Message {
	return checker.Tradeoffs(&r.Recording, &r.Assessment, maxSides)
}

// ReportVersion is the version of the JSON format in which the results of scenarios are reported,
// both for one seed and for many.
const ReportVersion = 1

// Report is the outcome of all runs of a scenario with one seed. `run --json` prints it.
type Report struct {
	// Schema is the version of this JSON format, ReportVersion.
	Schema int `json:"schema"`
	// Scenario is the name of the scenario.
	Scenario string `json:"scenario"`
	// Seed is the seed of all runs.
	Seed uint64 `json:"seed"`
	// Mutant is the name of the planted bug, or "" if there was none.
	Mutant string `json:"mutant,omitempty"`
	// Hash is the hash of the only run's trace, or else a hash of the hashes of all runs in order.
	Hash string `json:"hash"`
	// Steps is the total number of steps of all runs.
	Steps uint64 `json:"steps"`
	// VirtualSeconds is the total simulated time of all runs.
	VirtualSeconds float64 `json:"virtual_seconds"`
	// Verdicts holds the verdicts of all runs, in order.
	Verdicts []verdict.Verdict `json:"verdicts"`
	// Goals says for each run and each of its protocol's goals whether and when the goal was reached.
	Goals []verdict.Verdict `json:"goals,omitempty"`
	// Availability holds the share of operations that succeeded, for each run, side of a partition
	// and kind of operation.
	Availability []Availability `json:"availability"`
	// InDoubt has an entry for each run in which a transaction was in doubt.
	InDoubt []record.InDoubt `json:"in_doubt,omitempty"`
	// Cost has an entry for each run if Options.Cost was set.
	Cost []RunCost `json:"cost,omitempty"`
	// Stats has Maelstrom's measurements of each run whose nodes are an external program.
	Stats []stats.ProgramStats `json:"stats,omitempty"`
	// Unplayed describes the scheduled faults and other actions that could not be executed, without
	// repetitions.
	Unplayed []i18n.Message `json:"unplayed,omitempty"`
	// Unchecked lists the expectations that were not checked, and why.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Work counts, for each run on real processes, the operations that clients completed while
	// faults were injected.
	Work []stats.Work `json:"work,omitempty"`
	// Runs holds the complete result of each run.
	Runs []Result `json:"-"`
}

// Availability is the share of operations that succeeded within the deadline, among those scheduled
// while faults lasted. It covers one run, one kind of operation, and the clients on one side of a
// network partition.
type Availability struct {
	// Run is the name of the run.
	Run string `json:"run"`
	measure.SideShare
}

// RunCost holds the messages and fsyncs per operation of one run.
type RunCost struct {
	// Run is the name of the run.
	Run string `json:"run"`
	cost.Cost
}

// Passed reports whether no checked property came out contrary to what the scenario expects. A
// property whose verdict is unknown does not count as a failure, so callers should also check
// Inconclusive.
func (r *Report) Passed() bool {
	return !slices.ContainsFunc(r.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected && v.Status != verdict.Unknown })
}

// Inconclusive reports whether the verdict on some required property is unknown.
func (r *Report) Inconclusive() bool {
	return slices.ContainsFunc(r.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected && v.Status == verdict.Unknown })
}

// AcceptUnknown makes the report expect nothing of the properties that its runs left undecided. It is
// for generated runs, which expect all that a protocol promises but exercise only a part of it.
func (r *Report) AcceptUnknown() {
	accept := func(verdicts []verdict.Verdict) {
		for i := range verdicts {
			if verdicts[i].Status == verdict.Unknown {
				verdicts[i].Expect(expect.Any)
			}
		}
	}
	accept(r.Verdicts)
	for i := range r.Runs {
		accept(r.Runs[i].Verdicts)
	}
}

// add appends the result of one run to the report.
func (r *Report) add(result Result) {
	if len(r.Runs) == 0 || result.Hash == "" {
		r.Hash = result.Hash
	} else {
		hash := fnv.New64a()
		fmt.Fprint(hash, r.Hash, result.Hash)
		r.Hash = fmt.Sprintf("%016x", hash.Sum64())
	}
	r.Runs = append(r.Runs, result)
	r.Steps += result.Steps
	r.VirtualSeconds += result.Duration.Seconds()
	r.Verdicts = append(r.Verdicts, result.Verdicts...)
	r.Goals = append(r.Goals, result.Goals...)
	for _, share := range result.Availability {
		r.Availability = append(r.Availability, Availability{result.Run.Name, share})
	}
	for _, entry := range result.Unplayed {
		if !slices.ContainsFunc(r.Unplayed, entry.Equal) {
			r.Unplayed = append(r.Unplayed, entry)
		}
	}
	r.Unchecked = append(r.Unchecked, result.Unchecked...)
	if result.Work != nil {
		r.Work = append(r.Work, *result.Work)
	}
	if result.Stats != nil {
		r.Stats = append(r.Stats, *result.Stats)
	}
	if result.InDoubt != nil {
		r.InDoubt = append(r.InDoubt, *result.InDoubt)
	}
	if result.Cost != nil {
		r.Cost = append(r.Cost, RunCost{Run: result.Run.Name, Cost: *result.Cost})
	}
}
