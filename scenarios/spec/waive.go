package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
)

// Some commands cannot check all that a run expects. A swarm replaces the faults for which the
// bounds were written, and the model checker has no clock. This file is the only place that removes
// a user's expectations from a run. It records a reason for each, which the reports then show.

// ExpectationItem is one thing that a scenario expects of a run: the verdict on a property, a limit
// on a measurement, or an event that must occur.
type ExpectationItem struct {
	// Key is the YAML key under which the scenario states the expectation, such as the name of a
	// property, "happens" or "liveness".
	Key string
	// Text identifies the item together with its bound, as in "availability of side A >= 99%".
	Text string
	// Description is Text as a message that can be translated, or empty if there is no such message.
	Description i18n.Message
	// Verdict is the expected result if the item is a property, and "" otherwise.
	Verdict string
	// BoundName is the name under which the item's verdict is reported if the item limits a
	// measurement, and "" otherwise.
	BoundName string
	// Condition is the event that must occur if the item comes from the `happens` section, and nil
	// otherwise.
	Condition *expect.Condition
	// IsRequired is true if the item was given on the command line.
	IsRequired bool
}

// Waive stops enforcing some of the results that a scenario expects of the given run. It calls
// reasonFor with each expectation, and waives the expectation if the returned reason is not empty.
// Waived expectations are listed with their reasons in run.Unchecked.
//
// A waived property is still checked, but any verdict is accepted. A waived requirement that an
// event occurs moves to run.Sometimes, where the event is only counted. Waive does not modify the
// run's slices and maps in place, so copies of the run are not affected.
func (run *Run) Waive(reasonFor func(ExpectationItem) i18n.Message) {
	keeps := func(item ExpectationItem) bool {
		item.IsRequired = slices.Contains(run.Required, item.Text)
		why := reasonFor(item)
		if !why.IsZero() {
			run.Unchecked = append(slices.Clip(run.Unchecked), Unchecked{Run: run.Name, Expectation: item.Text, Description: item.Description, Reason: why})
		}
		return why.IsZero()
	}
	keepsBound := func(key, subject string, measurement i18n.Message, bound expect.Bound) bool {
		name := expect.PropertyName(key, subject)
		description := i18n.New("run.expectation.bound", "Measurement", measurement, "Bound", bound)
		return keeps(ExpectationItem{Key: key, Text: name + " " + bound.String(), Description: description, BoundName: name})
	}
	e := &run.Expect
	e.Properties = maps.Clone(e.Properties)
	for _, name := range slices.Sorted(maps.Keys(e.Properties)) {
		if v := e.Properties[name]; v != expect.Any && !keeps(ExpectationItem{Key: name, Text: name + " " + v, Verdict: v}) {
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
		kept := keeps(ExpectationItem{
			Key: property.Happens, Text: fmt.Sprintf("%s (count %s)", c.Subject(), c.Count), Condition: &c,
			Description: i18n.New("run.expectation.count", "Event", expect.DescribePhrase(c.Subject()), "Bound", c.Count),
		})
		if !kept {
			run.Sometimes = append(slices.Clip(run.Sometimes), c)
		}
		return kept
	})
	if run.Liveness > 0 && !keeps(ExpectationItem{Key: property.Liveness, Text: fmt.Sprint("liveness within ", run.Liveness)}) {
		run.Liveness = 0
	}
	if run.IsAnchored() && !run.IsTimelineWaived && !keeps(ExpectationItem{Key: property.Timeline, Text: property.Timeline}) {
		run.IsTimelineWaived = true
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
func expectationItems(run Run) (items []ExpectationItem) {
	run.Waive(func(item ExpectationItem) i18n.Message {
		items = append(items, item)
		return i18n.Message{}
	})
	return items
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
func MarkRequired(scenario, original *Scenario, overrides []string) {
	for i := range scenario.Runs {
		run := &scenario.Runs[i]
		var before []ExpectationItem
		if original != nil {
			before = expectationItems(original.Runs[i])
		}
		for _, override := range overrides {
			name, key, sets := expectationPath(override)
			if !sets || name != "" && name != run.Name {
				continue
			}
			given := filter(expectationItems(*run), func(item ExpectationItem) bool {
				return item.Key == key || key == "" && item.Key != property.Liveness && item.Key != property.Timeline
			})
			// The file may have other items under the same key, so only changed items are marked.
			// If the override changed nothing, all are.
			if changed := filter(given, func(item ExpectationItem) bool {
				return !slices.ContainsFunc(before, func(old ExpectationItem) bool { return old.Text == item.Text })
			}); changed != nil {
				given = changed
			}
			for _, item := range given {
				run.Required = append(run.Required, item.Text)
			}
		}
	}
}
