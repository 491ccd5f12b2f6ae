package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/scenarios/spec"
)

// Some ways of playing a run cannot check all that it expects: a swarm replaces the faults for which
// its figures were written, and exploration has no time. This file is the one place that takes
// expectations out of a run, and it records each with a reason, which every report then shows.

// livenessKey is the key of the one expectation that stands outside of `expect`.
const livenessKey = "liveness"

// expectationItem is one thing that a run expects.
type expectationItem struct {
	// key is what the item is written under: the name of a property, a key such as happens, or livenessKey.
	key string
	// text describes the item with its bound.
	text string
	// verdict is what is expected of a property, and empty for all other items.
	verdict spec.Verdict
	// figure is the name that exploration has for a bound on a figure, and empty for all other items.
	figure string
	// condition is not nil for an item of `happens`.
	condition *expect.Condition
	// required is true if the item was given on the command line.
	required bool
}

// waive takes the expectations for which reason returns a text out of a run, and adds them to
// run.Unchecked. A waived property is still checked and shown, but either result is accepted. A waived
// condition is still counted (run.Sometimes). The run's slices and maps are replaced, not modified.
func waive(run *spec.Run, reason func(expectationItem) string) {
	keeps := func(item expectationItem) bool {
		item.required = slices.Contains(run.Required, item.text)
		why := reason(item)
		if why != "" {
			run.Unchecked = append(slices.Clip(run.Unchecked), spec.Unchecked{Run: run.Name, Expectation: item.text, Reason: why})
		}
		return why == ""
	}
	keepsBound := func(key, subject string, bound expect.Bound) bool {
		name := expect.PropertyName(key, subject)
		return keeps(expectationItem{key: key, text: name + " " + bound.String(), figure: name})
	}
	e := &run.Expect
	e.Properties = maps.Clone(e.Properties)
	for _, name := range slices.Sorted(maps.Keys(e.Properties)) {
		if v := e.Properties[name]; v != spec.Any && !keeps(expectationItem{key: name, text: name + " " + string(v), verdict: v}) {
			e.Properties[name] = spec.Any
		}
	}
	e.Availability = filter(e.Availability, func(written spec.AvailabilityExpectation) bool {
		a := convertAvailability(written)
		return keepsBound(property.Availability, a.Subject(), a.Bound)
	})
	e.Waits = filter(e.Waits, func(written spec.WaitExpectation) bool {
		w := convertWait(written)
		return keepsBound(property.Waits, w.Subject(), w.Bound)
	})
	for _, field := range inDoubtFields(&e.InDoubt) {
		if *field.bound != nil && !keepsBound(property.InDoubt, string(field.measure), convertBound(**field.bound, field.unit)) {
			*field.bound = nil
		}
	}
	e.Happens = filter(e.Happens, func(written spec.Condition) bool {
		c := convertCondition(run, written)
		kept := keeps(expectationItem{key: property.Happens, text: fmt.Sprintf("%s (count %s)", c.Subject(), c.Count), condition: &c})
		if !kept {
			run.Sometimes = append(slices.Clip(run.Sometimes), written)
		}
		return kept
	})
	if run.Liveness > 0 && !keeps(expectationItem{key: livenessKey, text: fmt.Sprint("liveness within ", run.Liveness)}) {
		run.Liveness = 0
	}
}

// filter returns a new slice of the elements to keep, or nil if there are none.
func filter[S ~[]E, E any](all S, keep func(E) bool) (kept S) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// expectationItems lists all that a run expects.
func expectationItems(run spec.Run) (items []expectationItem) {
	waive(&run, func(item expectationItem) string {
		items = append(items, item)
		return ""
	})
	return items
}

// AllUnchecked lists all that a run expects as not checked, for a caller that does not play the run
// or does not compare it with its expectations.
func AllUnchecked(run spec.Run, reason string) []spec.Unchecked {
	waive(&run, func(expectationItem) string { return reason })
	return run.Unchecked
}

// waiveUnderDrawnFaults waives what was written for the faults of a run's own timeline, unless the
// user has asked for it.
func waiveUnderDrawnFaults(run *spec.Run, hadFaults bool) {
	waive(run, func(item expectationItem) string {
		switch {
		case item.required, item.key == livenessKey, item.verdict == spec.Holds:
			return ""
		case run.Episodic && !hadFaults && item.condition != nil && item.condition.RequiresProgress():
			return ""
		}
		return "the seed draws other faults than those for which this was written; an expectation that is given with --set is checked all the same"
	})
}

// UncheckedByExploration lists what a run expects and `check` does not demand.
func UncheckedByExploration(run spec.Run) []spec.Unchecked {
	exploration := Exploration(&run)
	demanded := exploration.Expected()
	waive(&run, func(item expectationItem) string {
		switch {
		case item.condition != nil && !item.condition.DecidesLoss():
			return "exploration does not count events; `quorumlab run` does"
		case item.figure != "" && demanded[item.figure] == expect.Any:
			return "exploration moves the scenario's faults to any node, so it shows this figure but does not demand it; `quorumlab run` does"
		case item.key == livenessKey && cmp.Or(demanded[property.Termination], expect.Any) == expect.Any:
			return "exploration checks it only if `expect` names termination; `quorumlab run` always does"
		}
		return ""
	})
	return run.Unchecked
}

// OverridesExpectation reports whether an override (path=value) changes what a scenario expects.
func OverridesExpectation(override string) bool {
	_, _, sets := expectationPath(override)
	return sets
}

// expectationPath returns the run and the key whose expectation an override sets. Each is empty if
// the override concerns all.
func expectationPath(override string) (run, key string, sets bool) {
	text, _, _ := strings.Cut(override, "=")
	path := append(strings.Split(text, "."), "", "")
	switch {
	case path[0] == livenessKey:
		return "", livenessKey, true
	case path[0] == "runs" && path[2] == livenessKey:
		return path[1], livenessKey, true
	case path[0] == "expect" && path[1] == "all":
		return "", path[2], true
	}
	return path[1], path[2], path[0] == "expect"
}

// MarkRequired marks the expectations that overrides have put into a scenario, so that they are never
// waived for drawn faults. original is the scenario without those overrides, or nil if there is none.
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
			given := filter(expectationItems(*run), func(item expectationItem) bool { return item.key == key || key == "" && item.key != livenessKey })
			// The file may have other items under the same key. An override that changes nothing means them all.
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

// Focus returns a run with only the expectations that concern a failure: a smaller run need
// not show the rest.
func Focus(run spec.Run, failed string) spec.Run {
	figureFailed := slices.Contains([]string{property.Availability, property.Waits, property.InDoubt, property.Happens}, failed)
	waive(&run, func(item expectationItem) string {
		if item.verdict != "" || item.key == livenessKey && failed == property.Termination || item.key != livenessKey && figureFailed {
			return ""
		}
		return "a shrunk run only has to show the failure"
	})
	return run
}
