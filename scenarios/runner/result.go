package runner

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/spec"
)

// ReportVersion is the version of the JSON forms of Report and Report.
const ReportVersion = 1

// Report is the result of executing all runs of a scenario with one seed. Its JSON form is
// that of `run --json`.
type Report struct {
	Schema   int    `json:"schema"` // ReportVersion
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
	Mutant   string `json:"mutant,omitempty"`
	// Hash is the trace's hash: that of its only section, or of the hashes of all sections
	// in order.
	Hash           string            `json:"hash"`
	Steps          uint64            `json:"steps"`
	VirtualSeconds float64           `json:"virtual_seconds"`
	Verdicts       []verdict.Verdict `json:"verdicts"`
	Availability   []Availability    `json:"availability"`
	// InDoubt is the cost of being in doubt, for each run where it occurred.
	InDoubt []InDoubt `json:"in_doubt,omitempty"`
	// Cost is what operations cost, by run, if it was measured.
	Cost []RunCost `json:"cost,omitempty"`
	// Unplayed lists the scenario's unplayed parts, with reasons.
	Unplayed []string `json:"unplayed,omitempty"`
	// Unchecked lists the expectations that were not checked, with reasons.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Work is what the clients got done, for each run on real processes.
	Work []Work   `json:"work,omitempty"`
	Runs []Result `json:"-"`
}

// Passed reports whether no verdict contradicts what is expected. Verdicts that
// are unknown do not; see Inconclusive.
func (r *Report) Passed() bool {
	return !slices.ContainsFunc(r.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected && v.Status != verdict.Unknown })
}

// Inconclusive reports whether some verdict is unknown and not as expected.
func (r *Report) Inconclusive() bool {
	return slices.ContainsFunc(r.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected && v.Status == verdict.Unknown })
}

// Availability is how many of one side's operations were answered ok within the run's
// deadline, out of those due during faults (out of all, in a run without faults): see
// measure.Availability.
type Availability struct {
	Run string `json:"run"`
	measure.SideShare
}

// RunCost is what the operations of one run cost.
type RunCost struct {
	Run string `json:"run"`
	cost.Cost
}

// Result is what one run showed.
type Result struct {
	Run   spec.Run
	Steps uint64
	// Duration is the virtual time that passed.
	Duration       time.Duration
	Hash           string
	History        history.History
	OperationSteps []StepRange // of the operations of the same places in History
	Verdicts       []verdict.Verdict
	Availability   []Availability
	Cost           *cost.Cost // nil if it was not measured
	InDoubt        *InDoubt   // nil if nothing ever was
	// Faults are the faults that took effect, by start time.
	Faults      []FaultSpan
	GroundTruth *GroundTruth // nil if it was not wanted
	// Unplayed lists the run's unplayed parts, with reasons.
	Unplayed []string
	// Unchecked lists the expectations that were not checked, with reasons.
	Unchecked []spec.Unchecked
	// Work is what the clients of a real cluster got done; nil in a simulation.
	Work *Work
	// Maintenance counts the operators' jobs on a real cluster, in words; "" in a simulation.
	Maintenance string
	// Events is the run's narration, faults and milestones, in order.
	Events []Event
	// ConditionCounts counts how often each expected event happened, by phrase.
	ConditionCounts map[string]int64
	// Milestones records, for each protocol milestone, whether the run reached it (1) or
	// not (0).
	Milestones map[string]int64
	// Failure is the error of a node itself (*sim.Failure), nil if none.
	Failure error
}

// CitedSteps returns the numbers of the steps to which the run's violations refer.
func (r *Result) CitedSteps() (steps []uint64) {
	for _, v := range r.Verdicts {
		steps = append(steps, v.Steps()...)
	}
	return steps
}

// StepRange holds the steps at which an operation began and ended; Return is 0 if it never
// ended.
type StepRange struct{ Invoke, Return uint64 }

// Event is one line of the story of a run.
type Event struct {
	At   time.Duration `json:"at"`
	Kind EventKind     `json:"kind"`
	Text string        `json:"text"`
	// Answer is what an Asks reveals.
	Answer string `json:"answer,omitempty"`
	// Step is the number of the step that it tells of; 0 for narration and figures.
	Step uint64 `json:"-"`
	turn bool   // a lock is acquired or released
}

// EventKind tells the lines of a story apart.
type EventKind string

// The kinds of line.
const (
	NarrationEvent EventKind = "say"
	QuestionEvent  EventKind = "ask"
	FaultEvent     EventKind = "fault"
	NoteEvent      EventKind = "note"
	ClientEvent    EventKind = "client"
)
