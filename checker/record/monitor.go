package record

import (
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/sim"
)

// Monitor is a check that watches the steps of one run. An invariant.Set is one.
type Monitor interface {
	// CheckStep checks the next step. view shows the cluster after it.
	CheckStep(view invariant.View, step *sim.Step)
	// Verdicts returns the verdicts as if the run ended now. A monitor that has stopped checking
	// never says that its property holds.
	Verdicts() []verdict.Verdict
}

// MilestoneReporter is a Monitor that adds to the coverage of a sweep.
type MilestoneReporter interface {
	Monitor
	// Milestones says for each of some situations whether the run has reached it.
	Milestones() map[string]bool
}

// RecoveryReporter is a Monitor that knows when a run need not go on.
type RecoveryReporter interface {
	Monitor
	// HasRecovered reports whether the cluster has been seen to work since the last fault, and owes nothing.
	HasRecovered(now time.Duration) bool
}

// Rank says how near to its cause a violation usually is. Verdicts are reported in this order.
type Rank int

const (
	// RankSpecification is for a formal specification. A step that it forbids explains all else.
	RankSpecification Rank = iota
	// RankInvariant is for the other rules of safety.
	RankInvariant
	// RankTiming is for the rules on when something happens.
	RankTiming
	rankCount
)

// MonitorDefinition says to which runs a monitor applies, and creates it.
type MonitorDefinition struct {
	// Property is the name under which the monitor gives its verdict.
	Property string
	// Rank places that verdict among the others.
	Rank Rank
	// Needs lists the evidence without which the monitor cannot work.
	Needs []invariant.Evidence
	// New returns a monitor for a run, or nil if the run is not its concern.
	New func(MonitoredRun) Monitor
}

// Suffices reports whether the monitor can work in a run that lacks the given evidence.
func (d *MonitorDefinition) Suffices(missing invariant.MissingEvidence) bool {
	return !slices.ContainsFunc(d.Needs, func(e invariant.Evidence) bool { return !missing[e].IsZero() })
}

// MonitoredRun is what a monitor knows of a run before its first step.
type MonitoredRun struct {
	// RecorderConfig holds the plan and the expectations. For the traces of real nodes, only Refine is set.
	RecorderConfig
	// Setup holds the protocol, the nodes and the parameters.
	Setup *sim.Setup
	// Faults follows the faults that take effect. It is nil without the evidence invariant.Faults.
	Faults *faultlog.FaultTracker
	// State returns a recording that holds only the plan, the cluster, its members and the current faults
	// of its nodes. It is nil without the evidence invariant.Faults.
	State func() *Recording
	// InDoubt returns the branches of transactions that are in doubt now. It is nil if State is.
	InDoubt func(*sim.World) []LockingBranch
}

// FailureTimeout returns the unit of the monitors' time limits.
func (r *MonitoredRun) FailureTimeout() time.Duration {
	return r.Setup.Protocol.Timeouts.Unit(r.Setup.Parameters, r.Setup.Tick)
}

// Monitors holds the monitors of one run by their Rank. It is itself a Monitor.
type Monitors [rankCount][]Monitor

// StartMonitors returns the invariants, and those of the defined monitors that apply to run and for which it has
// the evidence.
func StartMonitors(invariants *invariant.Set, definitions []MonitorDefinition, run MonitoredRun, missing invariant.MissingEvidence) *Monitors {
	all := &Monitors{RankInvariant: {invariants}}
	for _, d := range definitions {
		if !d.Suffices(missing) {
			continue
		}
		if m := d.New(run); m != nil {
			all[d.Rank] = append(all[d.Rank], m)
		}
	}
	return all
}

// CheckStep passes a step to every monitor.
func (all *Monitors) CheckStep(view invariant.View, step *sim.Step) {
	for rank := range all {
		for _, m := range all[rank] {
			m.CheckStep(view, step)
		}
	}
}

// Verdicts returns the verdicts of all monitors, in the order of their ranks.
func (all *Monitors) Verdicts() (verdicts []verdict.Verdict) {
	for rank := range rankCount {
		verdicts = append(verdicts, all.verdictsOf(rank)...)
	}
	return verdicts
}

func (all *Monitors) verdictsOf(rank Rank) (verdicts []verdict.Verdict) {
	for i, m := range all[rank] {
		if i == 0 { // Verdicts are large, and copying those of the invariants is a noticeable part of a short run.
			verdicts = m.Verdicts()
		} else {
			verdicts = append(verdicts, m.Verdicts()...)
		}
	}
	return verdicts
}
