package protocols

import (
	"cmp"
	"strings"
	"time"
)

// Mutant is a known bug, planted by a wrapper around a correct node. Finding it shows that the
// lab's checks would notice such a bug (mutation testing). Package mutant creates the wrappers.
type Mutant struct {
	// Name identifies the mutant on the command line, such as "zab-ack-before-durable".
	Name string
	// Property names the invariant or consistency model that the bug violates.
	Property string
	// Bug describes the bug in one line.
	Bug string
	// Source cites the system or paper that had the bug.
	Source string
	// Scenario names the scenario in which `sweep --mutants` finds the bug.
	Scenario string
	// Seeds is the number of seeds, counted from 1, within which the sweep must find it.
	Seeds int
	// Seed is a seed that exposes the bug in Scenario, or 0 if none is recorded.
	Seed uint64
	// TortureScenario names the scenario that exposes the bug on real processes. If it is "", `torture`
	// uses its default.
	TortureScenario string
	// Check says how the model checker finds the bug.
	Check MutantCheck
	// Rule is the faulty step function.
	Rule MutantRule
	// SkipConfigCheck plants the bug in the simulated driver instead of the node: the driver starts a
	// node with an edited configuration without comparing it with the cluster's, and treats the peers
	// in that file as the members.
	SkipConfigCheck bool

	// Wrap wraps a node that has not yet received Recovered. It is set by mutant.Of.
	Wrap func(Node) Node
	// Protocol names the protocol that the bug belongs to, or is "" if it applies to any. It is set by
	// package catalog.
	Protocol string
}

// MutantRule performs one step of m.Inner, and alters the event, the node or the effects to plant a
// bug. It must be deterministic.
type MutantRule func(m *MutantNode, now time.Duration, event Event, out *Effects)

// MutantNode is the state of a mutated node: the correct node and the memory of the rule.
type MutantNode struct {
	// Inner is the correct node.
	Inner Node
	// Mutant is the name of the mutant.
	Mutant string
	// Forged is the last Persist mark that was reported to Inner before the write was durable. This
	// field and the next three belong to rules that skip an fsync.
	Forged uint64
	// Honest is the last Persist mark for which Inner really has to wait.
	Honest uint64
	// Done is the last Persist mark that is really durable.
	Done uint64
	// Following is true if the last Role note of Inner said that it follows a leader.
	Following bool
	// Numbers is scratch space for the rule.
	Numbers [2]uint64
	// Value is scratch space for the rule. It must hold plain data.
	Value any
}

// MutantCheck says how `check --mutant` finds a mutant. The search starts from the protocol's
// initial state or, if the bug needs a certain history such as a lagging follower, from a state
// that a scenario has reached.
type MutantCheck struct {
	// Bounds overrides the protocol's default bounds. Fewer faults give a shorter counterexample.
	Bounds map[string]string
	// Scenario is a scenario in YAML without the keys `name` and `protocol`, or "".
	Scenario string
	// Violates names the property that a shortest counterexample violates.
	Violates string
	// Steps is the length of a shortest counterexample, counted from where the search starts.
	Steps int
	// Protocol names the protocol to check, for a mutant that belongs to no particular one.
	Protocol string
	// SkipReason explains why the model checker cannot find the mutant. It is "" if it can.
	SkipReason string
}

// CheckedProtocol returns the name of the protocol in which the model checker looks for the mutant.
func (m *Mutant) CheckedProtocol() string { return cmp.Or(m.Protocol, m.Check.Protocol) }

// ParseSettings parses name=value pairs that are separated by spaces, such as "crashes=1 idle=2".
func ParseSettings(text string) map[string]string {
	values := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		values[name] = value
	}
	return values
}
