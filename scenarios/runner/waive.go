package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
)

// Some commands cannot check all that a run expects. A swarm replaces the faults for which the
// bounds were written, and the model checker has no clock. This file is the only place that removes
// expectations from a run. It records a reason for each, which the reports then show.

// expectationItem is one thing that a scenario expects of a run: the verdict on a property, a limit
// on a measurement, or an event that must occur.
type expectationItem struct {
	// key is the YAML key under which the scenario states the expectation, such as the name of a
	// property, "happens" or "liveness".
	key string
	// text identifies the item together with its bound, as in "availability of side A >= 99%".
	text string
	// description is text as a message that can be translated, or empty if there is no such message.
	description i18n.Message
	// verdict is the expected result if the item is a property, and "" otherwise.
	verdict string
	// boundName is the name under which the item's verdict is reported if the item limits a
	// measurement, and "" otherwise.
	boundName string
	// condition is the event that must occur if the item comes from the `happens` section, and nil
	// otherwise.
	condition *expect.Condition
	// required is true if the item was given on the command line.
	required bool
}

// waive stops enforcing some of the results that a scenario expects of the given run. It calls
// reasonFor with each expectation, and waives the expectation if the returned reason is not empty.
// Waived expectations are listed with their reasons in run.Unchecked.
//
// A waived property is still checked, but any verdict is accepted. A waived requirement that an
// event occurs moves to run.Sometimes, where the event is only counted. waive does not modify the
// run's slices and maps in place, so copies of the run are not affected.
func waive(run *spec.Run, reasonFor func(expectationItem) i18n.Message) {
	keeps := func(item expectationItem) bool {
		item.required = slices.Contains(run.Required, item.text)
		why := reasonFor(item)
		if !why.IsZero() {
			run.Unchecked = append(slices.Clip(run.Unchecked), spec.Unchecked{Run: run.Name, Expectation: item.text, Description: item.description, Reason: why})
		}
		return why.IsZero()
	}
	keepsBound := func(key, subject string, measurement i18n.Message, bound expect.Bound) bool {
		name := expect.PropertyName(key, subject)
		description := i18n.New("run.expectation.bound", "Measurement", measurement, "Bound", bound)
		return keeps(expectationItem{key: key, text: name + " " + bound.String(), description: description, boundName: name})
	}
	e := &run.Expect
	e.Properties = maps.Clone(e.Properties)
	for _, name := range slices.Sorted(maps.Keys(e.Properties)) {
		if v := e.Properties[name]; v != expect.Any && !keeps(expectationItem{key: name, text: name + " " + v, verdict: v}) {
			e.Properties[name] = expect.Any
		}
	}
	e.Availability = filter(e.Availability, func(a expect.Availability) bool {
		return keepsBound(property.Availability, a.Subject(), a.Describe(), a.Bound)
	})
	e.Waits = filter(e.Waits, func(w expect.Wait) bool {
		return keepsBound(property.Waits, w.Subject(), w.Describe(), w.Bound)
	})
	e.InDoubt = filter(e.InDoubt, func(d expect.InDoubt) bool {
		return keepsBound(property.InDoubt, string(d.Measure), d.Describe(), d.Bound)
	})
	e.Stats = filter(e.Stats, func(s expect.Stat) bool {
		return keepsBound(property.Stats, string(s.Name), i18n.Plain(string(s.Name)), s.Bound)
	})
	e.Happens = filter(e.Happens, func(c expect.Condition) bool {
		kept := keeps(expectationItem{
			key: property.Happens, text: fmt.Sprintf("%s (count %s)", c.Subject(), c.Count), condition: &c,
			description: i18n.New("run.expectation.count", "Event", expect.DescribePhrase(c.Subject()), "Bound", c.Count),
		})
		if !kept {
			run.Sometimes = append(slices.Clip(run.Sometimes), c)
		}
		return kept
	})
	if run.Liveness > 0 && !keeps(expectationItem{key: property.Liveness, text: fmt.Sprint("liveness within ", run.Liveness)}) {
		run.Liveness = 0
	}
	if run.IsAnchored() && !run.IsTimelineWaived && !keeps(expectationItem{key: property.Timeline, text: property.Timeline}) {
		run.IsTimelineWaived = true
	}
}

// waiveUnderDrawnParameters stops expecting progress of a run whose randomly drawn parameters give it
// up, as Paxos does without backoff. written holds the parameters that the scenario itself sets.
func waiveUnderDrawnParameters(run *spec.Run, protocol protocols.Protocol, written map[string]string) {
	if maps.Equal(run.Parameters, written) {
		return
	}
	isLive := func(given map[string]string) bool {
		return !slices.Contains(swarm.GuaranteesOf(run, protocol, given).Waived, property.Liveness)
	}
	if isLive(run.Parameters) || !isLive(written) {
		return
	}
	var culprits []string
	for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
		changed := map[string]string{}
		maps.Copy(changed, written)
		if changed[name] = run.Parameters[name]; !isLive(changed) {
			culprits = append(culprits, name+"="+changed[name])
		}
	}
	waive(run, func(item expectationItem) i18n.Message {
		if (item.key == property.Liveness || item.key == property.BoundedCost) && !item.required {
			return i18n.New("run.unchecked.random-parameters", "Parameters", strings.Join(culprits, ", "))
		}
		return i18n.Message{}
	})
}

// waiveTimeline changes the expectations of `run`, so that it does not fail if the scenario's
// commentary turns out to be false. reasonID is the translation ID of the reason that is given to
// the user. Commentary is still shown only up to its first false statement.
func waiveTimeline(run *spec.Run, reasonID string) {
	if !run.IsAnchored() {
		return
	}
	waive(run, func(item expectationItem) i18n.Message {
		if item.key == property.Timeline {
			return i18n.New(reasonID)
		}
		return i18n.Message{}
	})
}

// waiveChangedTimeline turns off the requirement that a scenario's commentary matches its run, if
// options make it a different run from the one that the author described. They do so if they use
// real processes, plant a bug, or add manual actions such as a crash.
func waiveChangedTimeline(run *spec.Run, options Options) {
	switch {
	case options.NewBackend != nil:
		waiveTimeline(run, "timeline.unchecked.real")
	case options.Mutant != "":
		waiveTimeline(run, "timeline.unchecked.mutant")
	case len(options.Interventions) > 0:
		waiveTimeline(run, "timeline.unchecked.intervention")
	}
}

// filter returns a new slice of the elements of all for which keep is true, or nil if there are
// none.
func filter[S ~[]E, E any](all S, keep func(E) bool) (kept S) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// expectationItems lists everything that a scenario expects of one of its runs: which properties
// hold or are violated, the limits on measurements, and the events that must occur.
func expectationItems(run spec.Run) (items []expectationItem) {
	waive(&run, func(item expectationItem) i18n.Message {
		items = append(items, item)
		return i18n.Message{}
	})
	return items
}

// AllUnchecked lists every expectation of a run as unchecked for the given reason. It is for
// callers that skip the run, or execute it without comparing it with its expectations.
func AllUnchecked(run spec.Run, reason i18n.Message) []spec.Unchecked {
	waive(&run, func(expectationItem) i18n.Message { return reason })
	return run.Unchecked
}

// waiveUnderDrawnFaults removes the expectations that depend on a run's scripted faults, before
// random faults replace them. It keeps liveness, the properties that must hold, Maelstrom's
// measurements, and expectations from the command line.
// hadFaults says whether the run had any scripted fault.
func waiveUnderDrawnFaults(run *spec.Run, hadFaults bool) {
	waive(run, func(item expectationItem) i18n.Message {
		isGeneral := item.key == property.Liveness && item.verdict == "" || item.key == property.Stats || item.verdict == expect.Holds
		isMinimumWork := run.Episodic && !hadFaults && item.condition != nil && item.condition.RequiresProgress()
		if item.required || isGeneral || isMinimumWork {
			return i18n.Message{}
		}
		return i18n.New("run.unchecked.random-faults")
	})
}

// WaiveForForeignServer stops enforcing the expectations of a run that need more than what clients see, and lists them in run.Unchecked.
func (r *Runner) WaiveForForeignServer(run *spec.Run) {
	protocol, _ := r.vocabulary.Protocol(run)
	needsNodes := []string{property.Convergence, property.BoundedCost, property.SessionExpiry, property.Stats, property.InDoubt}
	lockNotes := []protocols.NoteKind{"", protocols.LockAcquired, protocols.LockReleased, protocols.TokenAccepted}
	losesDisk := slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
		disk, _ := e.Action.(spec.DiskFault)
		return disk.ReplacesDisk()
	})
	waive(run, func(item expectationItem) i18n.Message {
		isOfServers := protocol.HasInvariant(item.key) && item.key != "lock" && item.key != "fencing"
		switch {
		case isOfServers, slices.Contains(needsNodes, item.key), item.condition != nil && (!slices.Contains(lockNotes, item.condition.Note) || item.condition.Lost):
			return i18n.New("run.unchecked.foreign")
		case losesDisk && item.key == property.Liveness:
			return i18n.New("run.unchecked.foreign-repair")
		case item.key == property.Liveness && run.Episodic && run.Until-run.Swarm.Until < run.Liveness:
			return i18n.New("run.unchecked.foreign-short")
		}
		return i18n.Message{}
	})
}

// uncheckedFailover says which nodes a foreign server has never been seen to do without.
func uncheckedFailover(run *spec.Run, recording *record.Recording) []spec.Unchecked {
	names := recording.NeverDoneWithout()
	if names == nil {
		return nil
	}
	return []spec.Unchecked{{
		Run: run.Name, Expectation: "failover",
		Description: i18n.New("run.unchecked.failover", "Nodes", i18n.List(names...)), Reason: i18n.New("run.unchecked.no-failover"),
	}}
}

// UncheckedByExploration lists the expectations of a run that the model checker does not enforce.
func (r *Runner) UncheckedByExploration(run spec.Run) []spec.Unchecked {
	exploration := r.Exploration(&run)
	expected := exploration.Expected()
	waive(&run, func(item expectationItem) i18n.Message {
		switch {
		case item.key == property.Timeline:
			return i18n.New("timeline.unchecked.model")
		case item.key == property.Stats, item.condition != nil && !item.condition.DecidesLoss() && !item.condition.RequiresGoal():
			return i18n.New("run.unchecked.model-counts-nothing")
		case item.boundName != "" && expected[item.boundName] == expect.Any && !exploration.HasFaults:
			return i18n.New("run.unchecked.model-moves-requests")
		case item.boundName != "" && expected[item.boundName] == expect.Any:
			return i18n.New("run.unchecked.model-moves-faults")
		case item.key == property.Liveness && cmp.Or(expected[property.Liveness], expect.Any) == expect.Any:
			return i18n.New("run.unchecked.model-needs-liveness")
		}
		return i18n.Message{}
	})
	return run.Unchecked
}

// OverridesExpectation reports whether an override (path=value) changes what a scenario expects.
func OverridesExpectation(override string) bool {
	_, _, sets := expectationPath(override)
	return sets
}

// expectationPath parses a command-line override of a scenario, which has the form path=value. ok
// reports whether the override changes what the scenario expects. If so, runName names the affected
// run and key the affected YAML key, such as "linearizable". An empty runName or key stands for
// all.
func expectationPath(override string) (runName, key string, ok bool) {
	text, _, _ := strings.Cut(override, "=")
	path := append(strings.Split(text, "."), "", "")
	switch {
	case path[0] == property.Liveness:
		return "", property.Liveness, true
	case path[0] == "runs" && path[2] == property.Liveness:
		return path[1], property.Liveness, true
	case path[0] == "expect" && path[1] == "all":
		return "", path[2], true
	}
	return path[1], path[2], path[0] == "expect"
}

// MarkRequired makes sure that expected results which the user added on the command line are
// enforced even under random faults, when others may be waived. It finds them by comparing scenario
// with original, and lists them in the field Required of each run. original is the same scenario
// without the command-line overrides, or nil if it is not valid without them.
func MarkRequired(scenario, original *spec.Scenario, overrides []string) {
	for i := range scenario.Runs {
		run := &scenario.Runs[i]
		var before []expectationItem
		if original != nil {
			before = expectationItems(original.Runs[i])
		}
		for _, override := range overrides {
			name, key, sets := expectationPath(override)
			if !sets || name != "" && name != run.Name {
				continue
			}
			given := filter(expectationItems(*run), func(item expectationItem) bool {
				return item.key == key || key == "" && item.key != property.Liveness && item.key != property.Timeline
			})
			// The file may have other items under the same key, so only changed items are marked.
			// If the override changed nothing, all are.
			if changed := filter(given, func(item expectationItem) bool {
				return !slices.ContainsFunc(before, func(old expectationItem) bool { return old.text == item.text })
			}); changed != nil {
				given = changed
			}
			for _, item := range given {
				run.Required = append(run.Required, item.text)
			}
		}
	}
}

// ExpectOnly returns a copy of run with fewer expectations, so that unrelated ones do not interfere
// while a violation of failedProperty is shrunk. The expected verdicts (holds or violated) are
// always kept. The time limit for recovering from faults is kept only if failedProperty
// needs it. The other expectations are bounds on availability, latency, in-doubt
// transactions and a program's statistics, and events that must occur. They are kept only if failedProperty is one of them.
func ExpectOnly(run spec.Run, failedProperty string) spec.Run {
	boundFailed := slices.Contains([]string{property.Availability, property.Waits, property.InDoubt, property.Stats, property.Happens}, failedProperty)
	hasTimeLimit := failedProperty == property.Liveness || failedProperty == property.FinalReads
	waive(&run, func(item expectationItem) i18n.Message {
		if item.verdict != "" || item.key == property.Liveness && hasTimeLimit || item.key != property.Liveness && item.key != property.Timeline && boundFailed {
			return i18n.Message{}
		}
		return i18n.New("run.unchecked.shrunk")
	})
	return run
}
