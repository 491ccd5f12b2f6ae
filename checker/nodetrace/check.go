package nodetrace

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/registry"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Report is the result of replaying the trace files that a cluster's real nodes have written, and
// checking them against the protocol's invariants and specification.
type Report struct {
	// Incarnations lists each lifetime of a node's process, from start to stop, that was replayed
	// to its end. The order is by node and then by time.
	Incarnations []Incarnation
	// Verdicts holds the verdict on conformance to the protocol's formal specification, if there is
	// one, and on each invariant. Every property is expected to hold.
	Verdicts []verdict.Verdict
	// MissingRecords explains why the replay stopped before the end of the traces, for example
	// because a message was received that no trace sends. It is empty otherwise.
	MissingRecords i18n.Message
	// AbsentNodes names the nodes for which no trace file was given. If there are any, the
	// invariants are not checked, but the other nodes are still checked against the specification.
	AbsentNodes []string
	run         *Run
}

// Incarnation summarizes one lifetime of a real node's process, from start to stop, as recorded in
// its trace file.
type Incarnation struct {
	// Live is the configuration with which the node started.
	*trace.Live
	// Mutant is the name of the deliberately injected bug that the node ran with, or "" for the
	// unmodified protocol.
	Mutant string
	// Steps is the number of events that the node handled.
	Steps uint64
	// Hash is a hash of all steps (events handled and outputs produced) of the node during this
	// lifetime of its process.
	Hash string
	// Time is the time from the node's start to its last step.
	Time time.Duration
	// Unfinished is true if the trace has no end marker, because the node was killed or is still
	// running.
	Unfinished bool
}

// TimeOf returns when a step was taken, measured from the start of the first node. Steps count from 1.
func (r *Report) TimeOf(step uint64) time.Duration { return r.run.stepTimes[step-1] }

// Check replays the trace files (sources) that a cluster's real nodes have written. It checks them
// against the protocol's invariants, and with those of the monitors for which traces suffice.
// protocolCatalog supplies the protocol's implementation. Each of the watchers is called after
// every replayed step.
//
// If ctx is cancelled, a trace is damaged, or a node behaves differently than recorded, Check
// returns the report so far together with the error. The report is nil if the replay cannot start.
func Check(ctx context.Context, protocolCatalog registry.Catalog, monitors []record.MonitorDefinition, sources []Source, watchers ...func(*Run, *sim.Step)) (*Report, error) {
	run, err := NewRun(protocolCatalog, sources)
	if err != nil {
		return nil, err
	}
	report := &Report{run: run}
	for i, name := range run.setup.Names {
		if !run.HasSource(protocols.NodeID(i + 1)) {
			report.AbsentNodes = append(report.AbsentNodes, name)
		}
	}
	var invariants []protocols.Invariant
	if report.AbsentNodes == nil {
		invariants = slices.DeleteFunc(slices.Clone(run.setup.Protocol.Lab.Invariants), func(i protocols.Invariant) bool { return i.IsStepRule })
	}
	set, err := invariant.NewSet(invariants...)
	if err != nil {
		return nil, err
	}
	checks := record.StartMonitors(set, monitors, record.MonitoredRun{Setup: run.setup, Refine: true}, run.MissingEvidence())
	noted := map[protocols.NoteKind]bool{}
	err = run.forEachStep(ctx, func(step *sim.Step) {
		checks.CheckStep(run, step)
		for _, effect := range step.Effects {
			if note, ok := effect.(protocols.Note); ok {
				noted[note.Kind] = true
			}
		}
		for _, watch := range watchers {
			watch(run, step)
		}
	})
	if report.MissingRecords = run.MissingRecords(); err != nil {
		report.MissingRecords = i18n.Plain(err.Error())
	}
	// Traces cannot decide every invariant. That does not matter for one whose subject has never come up.
	// The notes of faults are no such subject: an invariant follows them only to excuse what they explain.
	delete(noted, protocols.Halted)
	delete(noted, protocols.VotesLost)
	report.Verdicts = slices.DeleteFunc(checks.Verdicts(), func(v verdict.Verdict) bool {
		at := protocols.IndexOfInvariant(invariants, v.Property)
		return v.Status == verdict.Unknown && at >= 0 && invariants[at].NewWatcher != nil &&
			!slices.ContainsFunc(invariants[at].Notes, func(kind protocols.NoteKind) bool { return noted[kind] })
	})
	for i := range report.Verdicts {
		f := &report.Verdicts[i]
		if !report.MissingRecords.IsZero() && f.Status == verdict.Holds {
			f.Status, f.Detail = verdict.Unknown, report.MissingRecords
		}
		f.Expect(string(verdict.Holds))
		f.Invariant = true
	}
	slices.SortStableFunc(run.incarnations, func(a, b Incarnation) int { return cmp.Compare(a.Self, b.Self) })
	report.Incarnations = run.incarnations
	return report, err
}

// forEachStep replays the rest of the traces, and calls the given function after each step. It
// returns nil at the end of the traces, and otherwise the error from the replay or from ctx.
func (r *Run) forEachStep(ctx context.Context, visit func(*sim.Step)) error {
	for {
		step, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && step.Number%1024 == 0 {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		visit(step)
	}
}
