package recorded

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Report is what Judge found.
type Report struct {
	Incarnations []Incarnation
	// Verdicts are the verdicts; every property is expected to hold.
	Verdicts []verdict.Verdict
	// MissingRecords says which records are missing, "" if none is known to be.
	MissingRecords string
	// AbsentNodes are the nodes that had no Source: without them a node can only be checked
	// against a specification.
	AbsentNodes []string
	run         *Run
}

// Incarnation is one life of a node.
type Incarnation struct {
	*trace.Live
	Mutant string
	Steps  uint64
	Hash   string
	// Time is the time of the last step, from the start. Cut: there is no end, because the
	// node was killed or is still running.
	Time       time.Duration
	Unfinished bool
}

// Locate returns where a step of the run is to be found.
func (r *Report) Locate(step uint64) Location { return r.run.places[step-1] }

// Check replays what a cluster's nodes did and checks it against all invariants of their
// protocol, and against its specification if there is one. If a record is damaged, or a
// node behaves differently than recorded, it returns an error along with the report. Each
// watcher is shown every step.
func Check(ctx context.Context, known catalog.Catalog, sources []Source, watchers ...func(*Run, *sim.Step)) (*Report, error) {
	run, err := NewRun(known, sources)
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
		invariants = run.setup.Protocol.Lab.Invariants
	}
	set, err := invariant.NewSet(invariants...)
	if err != nil {
		return nil, err
	}
	var specification *refine.Checker
	if refine.HasSpec(run.setup.Protocol.Name) {
		specification = refine.NewChecker()
	}
	err = run.judge(ctx, func(step *sim.Step) {
		set.CheckStep(run, step)
		if specification != nil {
			specification.CheckStep(run.setup, step)
		}
		for _, watch := range watchers {
			watch(run, step)
		}
	})
	if report.MissingRecords = run.MissingRecords(); err != nil {
		report.MissingRecords = err.Error()
	}
	if specification != nil {
		report.Verdicts = append(report.Verdicts, specification.Verdict())
	}
	report.Verdicts = append(report.Verdicts, set.Verdicts()...)
	for i := range report.Verdicts {
		f := &report.Verdicts[i]
		if report.MissingRecords != "" && f.Status == verdict.Holds {
			f.Status, f.Detail = verdict.Unknown, i18n.Plain(report.MissingRecords)
		}
		f.Expect(string(verdict.Holds))
		f.Invariant = true
	}
	slices.SortStableFunc(run.lives, func(a, b Incarnation) int { return cmp.Compare(a.Self, b.Self) })
	report.Incarnations = run.lives
	return report, err
}

// judge shows every step to the judges.
func (r *Run) judge(ctx context.Context, show func(*sim.Step)) error {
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
		show(step)
	}
}
