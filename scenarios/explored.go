package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/world"
	"quorumlab/checker/linear"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/language"
)

// This file judges explorations the same way as runs: what clients saw by the same models,
// and all findings against the run's expectations.

// watched returns how the clients' view is judged in each state explored around a run; the
// run is nil if there is none.
func watched(run *language.Run) *world.Seen {
	if run == nil {
		run = &language.Run{}
	}
	models, levels := historyModels(run), []string(nil)
	if Transacts(run) {
		levels = isolationLevels(run)
		if !requests(run, func(kind language.OperationKind) bool { return kind != language.Transaction }) {
			models = nil
		}
	}
	seen := &world.Seen{Initial: Before(run), Record: recordClient}
	described := Properties()
	for _, name := range slices.Concat(models, levels) {
		at := slices.IndexFunc(described, func(d checker.Description) bool { return d.Name == name })
		seen.Properties = append(seen.Properties, explore.Property{Name: name, Sentence: described[at].Sentence})
	}
	seen.Judge = func(history linear.History) []world.SeenVerdict {
		single, transactions := history.Apart()
		judged := Seen{History: single, Initial: seen.Initial, Search: linear.Options{Clock: linear.Steps}}
		found := make([]world.SeenVerdict, 0, len(seen.Properties))
		add := func(judgement verdict.Judgement, why string, tested bool, err error) {
			switch {
			case err != nil:
				why = "a node answers what no operation can: " + err.Error()
			case judgement != verdict.Violated:
				why = ""
			}
			found = append(found, world.SeenVerdict{Broken: why, Tested: tested})
		}
		for _, model := range models {
			result, err := judged.Judge(context.Background(), model)
			add(result.Verdict, result.Explanation, result.Statements > 0, err)
		}
		if len(levels) > 0 {
			result, err := linear.Check(context.Background(), transactions, linear.ListAppend(), judged.Search)
			for _, level := range result.Levels {
				if slices.Contains(levels, level.Level) {
					add(level.Verdict, level.Explanation, result.Statements > 0, err)
				}
			}
		}
		return found
	}
	return seen
}

// recordClient writes down an operation of a world's client, and its answer.
func recordClient(op *linear.Operation, asked protocols.Command, answered protocols.Result) {
	wanted(op, asked)
	if answered != nil {
		came(op, answered)
	}
}

// JudgeExplored compares exploration's findings with a run's expectations. It returns a
// verdict for each finding, in order, then an unknown one for each property that the run
// names and exploration cannot judge, or for a run that shows nothing.
func (l *Lab) JudgeExplored(run *language.Run, findings []explore.Finding) []verdict.Verdict {
	var verdicts []verdict.Verdict
	for i := range findings {
		verdicts = append(verdicts, judgeFinding(run, &findings[i]))
	}
	expects := expectedExplored(run)
	for _, property := range slices.Sorted(maps.Keys(expects)) {
		expected := expects[property]
		found := func(v verdict.Verdict) bool { return v.Property == property }
		if expected != language.Any && !slices.ContainsFunc(verdicts, found) {
			verdicts = append(verdicts, verdict.Verdict{
				Run: run.Name, Property: property, Verdict: verdict.Unknown, Expected: string(expected),
				Witness: cmp.Or(l.unjudged(run, property), "nothing that is explored here could violate it") + "; `quorumlab sweep` judges it",
			})
		}
	}
	asked := slices.ContainsFunc(findings, func(f explore.Finding) bool { return f.Property.Expectation == explore.Sometimes }) // to be answered
	return append(verdicts, idle(run, asked, verdicts)...)
}

// expectedExplored returns what a run expects of the properties that it names and of its
// figures. A good figure is left open if the scenario has faults: it is promised for these, and
// exploration moves them to any node. No acknowledged write may be lost, whatever fails.
func expectedExplored(run *language.Run) map[string]language.Verdict {
	expects := map[string]language.Verdict{}
	maps.Copy(expects, run.Expect.Properties)
	for _, f := range boundFigures(run) {
		if expects[f.name] = language.Verdict(f.expected); HasFaults(run) && f.name != Lost && expects[f.name] == language.Holds {
			expects[f.name] = language.Any
		}
	}
	return expects
}

// judgeFinding judges the finding for a property. An expected violation that is not found
// may lie beyond the bounds, so it is unknown, as is anything never reached.
func judgeFinding(run *language.Run, f *explore.Finding) verdict.Verdict {
	v := verdict.Verdict{Run: run.Name, Property: f.Property.Name, Verdict: f.Verdict, Checked: 1}
	expected, asked := expectedExplored(run)[f.Property.Name]
	switch {
	case f.Verdict == verdict.Reached:
		v.Verdict = verdict.Holds
	case f.Verdict == verdict.Missed, f.Verdict == verdict.Holds && expected == language.Violated,
		f.Verdict == verdict.Untested && asked && expected != language.Any:
		v.Verdict = verdict.Unknown
	}
	v.Expect(string(cmp.Or(expected, language.Holds)))
	return v
}

// Unplayed returns the faults of a run, after the instant where exploration starts, that
// exploration omits or plays in another form.
func Unplayed(run *language.Run, from string) (faults []string) {
	after, _ := time.ParseDuration(from) // it was checked
	c := &course{run: run}
	if run.Links.Default.MTU > 0 || slices.ContainsFunc(run.Links.Between, func(l language.LinkConditions) bool { return l.Conditions.MTU > 0 }) {
		faults = append(faults, "links lose large messages (0s)")
	}
	for _, entry := range run.Timeline {
		omits := func(omitted bool, what string) {
			if omitted && entry.At > after {
				faults = append(faults, fmt.Sprintf("%s (%v)", what, entry.At))
			}
		}
		switch a := entry.Action.(type) {
		case language.ClockFault:
			omits(a.Jump != nil, "a clock jumps")
		case language.DiskFault:
			omits(a.Rots(), "a disk is damaged")
			omits(a.Hung, "a disk hangs")
		case language.LinksChange: // The part before `from` is played without an MTU too.
			if a.Change.MTU != nil && *a.Change.MTU > 0 {
				faults = append(faults, fmt.Sprintf("links lose large messages (%v)", entry.At))
			}
		case language.Handover:
			omits(true, "a handover")
		case language.Pause: // to the others it is a delay, but applications go by their clocks
			omits(len(run.Applications) > 0, "the time that passes during a pause")
		case language.Partition:
			_, alone := c.isolated(a)
			omits(!alone, "a cut that isolates no single node")
		}
	}
	return faults
}

// unjudged says why exploration around a run has no finding for a property, "" if it cannot tell.
func (l *Lab) unjudged(run *language.Run, property string) string {
	if slices.ContainsFunc(l.ended(run), func(p explore.Property) bool { return p.Name == property }) {
		return "it needs time or the end of a run, and no run is played on with endings=0, eventually or changes"
	}
	protocol, _ := l.vocabulary.Protocol(run)
	if at := protocols.Named(protocol.Invariants, property); at >= 0 {
		why, _ := checker.Missing(protocol.Invariants[at], world.Lacks())
		return why
	}
	return ""
}
