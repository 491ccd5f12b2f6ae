package runner

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// This file judges explorations the same way as runs: what clients saw by the same models,
// and all findings against the run's expectations.

// watched returns how the clients' view is judged in each state explored around a run; the
// run is nil if there is none.
func watched(run *spec.Run) *nodes.Seen {
	if run == nil {
		run = &spec.Run{}
	}
	expected := Expectations(run)
	models, levels := expected.SafetyModels(), []string(nil)
	if HasTransactions(run) {
		levels = expected.IsolationLevels()
		if !HasOperation(run, func(kind spec.OperationKind) bool { return kind != spec.Transaction }) {
			models = nil
		}
	}
	seen := &nodes.Seen{Initial: record.InitialValues(run.Initial), Record: recordClient}
	described := property.All()
	for _, name := range slices.Concat(models, levels) {
		at := slices.IndexFunc(described, func(d invariant.Description) bool { return d.Name == name })
		seen.Properties = append(seen.Properties, explore.Property{Name: name, Sentence: described[at].Statement})
	}
	seen.Judge = func(ops history.History) []nodes.SeenVerdict {
		var found []nodes.SeenVerdict
		for _, v := range checker.CheckPrefix(ops, seen.Initial, models, levels) {
			result := nodes.SeenVerdict{Tested: !v.IsVacuous()}
			if v.Status == verdict.Violated {
				result.Broken = render.English(v.Detail)
			}
			found = append(found, result)
		}
		return found
	}
	return seen
}

// recordClient writes down an operation of a world's client, and its answer.
func recordClient(op *history.Operation, asked protocols.Command, answered protocols.Result) {
	record.SetRequest(op, asked)
	if answered != nil {
		record.SetResponse(op, answered)
	}
}

// JudgeExplored compares exploration's findings with a run's expectations. It returns a
// verdict for each finding, in order, then an unknown one for each property that the run
// names and exploration cannot judge, or for a run that shows nothing.
func (l *Runner) JudgeExplored(run *spec.Run, findings []explore.Finding) []verdict.Verdict {
	return checker.CheckFindings(Exploration(run), findings, func(name string) i18n.Message { return i18n.Plain(l.unjudged(run, name)) })
}

// Unplayed returns the faults of a run, after the instant where exploration starts, that
// exploration omits or plays in another form.
func Unplayed(run *spec.Run, from string) (faults []string) {
	after, _ := time.ParseDuration(from) // it was checked
	c := &course{run: run}
	if run.Links.Default.MTU > 0 || slices.ContainsFunc(run.Links.Between, func(l spec.LinkConditions) bool { return l.Conditions.MTU > 0 }) {
		faults = append(faults, "links lose large messages (0s)")
	}
	for _, entry := range run.Timeline {
		omits := func(omitted bool, what string) {
			if omitted && entry.At > after {
				faults = append(faults, fmt.Sprintf("%s (%v)", what, entry.At))
			}
		}
		switch a := entry.Action.(type) {
		case spec.ClockFault:
			omits(a.Jump != nil, "a clock jumps")
		case spec.DiskFault:
			omits(a.Rots(), "a disk is damaged")
			omits(a.Hung, "a disk hangs")
		case spec.LinksChange: // The part before `from` is played without an MTU too.
			if a.Change.MTU != nil && *a.Change.MTU > 0 {
				faults = append(faults, fmt.Sprintf("links lose large messages (%v)", entry.At))
			}
		case spec.Handover:
			omits(true, "a handover")
		case spec.Pause: // to the others it is a delay, but applications go by their clocks
			omits(len(run.Applications) > 0, "the time that passes during a pause")
		case spec.Partition:
			_, alone := c.isolated(a)
			omits(!alone, "a cut that isolates no single node")
		}
	}
	return faults
}

// unjudged says why exploration around a run has no finding for a property, "" if it cannot tell.
func (l *Runner) unjudged(run *spec.Run, property string) string {
	if slices.ContainsFunc(l.ended(run), func(p explore.Property) bool { return p.Name == property }) {
		return "it needs time or the end of a run, and no run is played on with endings=0, eventually or changes"
	}
	protocol, _ := l.vocabulary.Protocol(run)
	if at := protocols.IndexOfInvariant(protocol.Lab.Invariants, property); at >= 0 {
		why, _ := invariant.WhyUnknown(protocol.Lab.Invariants[at], nodes.Lacks())
		return render.English(why)
	}
	return ""
}
