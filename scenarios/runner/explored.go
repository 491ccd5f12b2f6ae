package runner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/nemesis"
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
	models, levels := historyModels(run), []string(nil)
	if HasTransactions(run) {
		levels = isolationLevels(run)
		if !requests(run, func(kind spec.OperationKind) bool { return kind != spec.Transaction }) {
			models = nil
		}
	}
	seen := &nodes.Seen{Initial: Before(run), Record: recordClient}
	described := Properties()
	for _, name := range slices.Concat(models, levels) {
		at := slices.IndexFunc(described, func(d invariant.Description) bool { return d.Name == name })
		seen.Properties = append(seen.Properties, explore.Property{Name: name, Sentence: described[at].Statement})
	}
	seen.Judge = func(ops history.History) []nodes.SeenVerdict {
		single, transactions := ops.SplitTransactions()
		judged := Seen{History: single, Initial: seen.Initial, Search: history.Options{Clock: history.StepNumbers}}
		found := make([]nodes.SeenVerdict, 0, len(seen.Properties))
		add := func(judgement verdict.Status, why string, tested bool, err error) {
			switch {
			case err != nil:
				why = "a node answers what no operation can: " + err.Error()
			case judgement != verdict.Violated:
				why = ""
			}
			found = append(found, nodes.SeenVerdict{Broken: why, Tested: tested})
		}
		for _, model := range models {
			result, err := judged.Judge(context.Background(), model)
			add(result.Status, render.English(result.Explanation), result.Exercised > 0, err)
		}
		if len(levels) > 0 {
			result, err := history.Check(context.Background(), transactions, history.ListAppend(), judged.Search)
			for _, level := range result.Levels {
				if slices.Contains(levels, level.Level) {
					add(level.Status, render.English(level.Explanation), result.Exercised > 0, err)
				}
			}
		}
		return found
	}
	return seen
}

// recordClient writes down an operation of a world's client, and its answer.
func recordClient(op *history.Operation, asked protocols.Command, answered protocols.Result) {
	wanted(op, asked)
	if answered != nil {
		came(op, answered)
	}
}

// JudgeExplored compares exploration's findings with a run's expectations. It returns a
// verdict for each finding, in order, then an unknown one for each property that the run
// names and exploration cannot judge, or for a run that shows nothing.
func (l *Runner) JudgeExplored(run *spec.Run, findings []explore.Finding) []verdict.Verdict {
	var verdicts []verdict.Verdict
	for i := range findings {
		verdicts = append(verdicts, judgeFinding(run, &findings[i]))
	}
	expects := expectedExplored(run)
	for _, property := range slices.Sorted(maps.Keys(expects)) {
		expected := expects[property]
		found := func(v verdict.Verdict) bool { return v.Property == property }
		if expected != spec.Any && !slices.ContainsFunc(verdicts, found) {
			verdicts = append(verdicts, verdict.Verdict{
				Run: run.Name, Property: property, Status: verdict.Unknown, Expected: string(expected),
				Detail: i18n.Plain(cmp.Or(l.unjudged(run, property), "nothing that is explored here could violate it") + "; `quorumlab sweep` judges it"),
			})
		}
	}
	asked := slices.ContainsFunc(findings, func(f explore.Finding) bool { return f.Property.Expectation == explore.Sometimes }) // to be answered
	return append(verdicts, idle(run, asked, verdicts)...)
}

// expectedExplored returns what a run expects of the properties that it names and of its
// figures. A good figure is left open if the scenario has faults: it is promised for these, and
// exploration moves them to any node. No acknowledged write may be lost, whatever fails.
func expectedExplored(run *spec.Run) map[string]spec.Verdict {
	expects := map[string]spec.Verdict{}
	maps.Copy(expects, run.Expect.Properties)
	for _, f := range boundFigures(run) {
		if expects[f.name] = spec.Verdict(f.expected); nemesis.HasFaults(run) && f.name != Lost && expects[f.name] == spec.Holds {
			expects[f.name] = spec.Any
		}
	}
	return expects
}

// judgeFinding judges the finding for a property. An expected violation that is not found
// may lie beyond the bounds, so it is unknown, as is anything never reached.
func judgeFinding(run *spec.Run, f *explore.Finding) verdict.Verdict {
	v := verdict.Verdict{Run: run.Name, Property: f.Property.Name, Status: f.Verdict, Exercised: 1}
	expected, asked := expectedExplored(run)[f.Property.Name]
	switch {
	case f.Verdict == verdict.Reachable:
		v.Status = verdict.Holds
	case f.Verdict == verdict.Unreachable, f.Verdict == verdict.Holds && expected == spec.Violated,
		f.Verdict == verdict.Vacuous && asked && expected != spec.Any:
		v.Status = verdict.Unknown
	}
	v.Expect(string(cmp.Or(expected, spec.Holds)))
	return v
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
