package protocols

import (
	"cmp"
	"strings"
	"time"
)

// Mutant is a known bug, planted by a wrapper around a correct node. Finding it shows that the
// checkers would notice such a bug (mutation testing). Package mutant creates the wrappers.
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
	// Seeds is the number of random seeds, counted from 1, within which the simulator must find the
	// bug.
	Seeds int
	// TortureScenario names the scenario with which `quorumlab torture` exposes the bug on real
	// processes. If it is "", that command uses its default scenario.
	TortureScenario string
	// Check says how the model checker finds the bug.
	Check MutantCheck
	// Rule is called in place of the correct node's Step method, and introduces the bug.
	Rule MutantRule
	// SkipConfigCheck is true if the bug is in the simulated server's startup rather than in the
	// protocol. The server then fails to notice that its configuration file was edited, and takes
	// the peers listed there for the cluster's members.
	SkipConfigCheck bool

	// Wrap takes a correct node that has not started yet, and returns a node that behaves like it
	// but has the bug. The field is set by mutant.Of.
	Wrap func(Node) Node
	// Protocol names the protocol that the bug belongs to, or is "" if it applies to any. It is set by
	// package catalog.
	Protocol string
}

// MutantRule is a function that plants a bug in a node, to test that the checkers find it (mutation
// testing). It is called for each event in place of m.Inner.Step, where m.Inner is the correct
// node. A rule passes the event on to m.Inner, but alters the event, the node's state or the
// effects in out. It must be deterministic.
type MutantRule func(m *MutantNode, now time.Duration, event Event, out *Effects)

// MutantNode is the state of a node with a planted bug: the correct node, plus what the code that
// plants the bug remembers between steps.
type MutantNode struct {
	// Inner is the correct node.
	Inner Node
	// Mutant is the name of the mutant.
	Mutant string
	// Forged is the sequence number of the last disk write that the bug falsely reported to Inner
	// as synced. Like Honest, Done and Following, it is used only by bugs that skip an fsync.
	Forged uint64
	// Honest is the sequence number of the last disk write whose fsync the bug did not skip.
	Honest uint64
	// Done is the sequence number of the last disk write that is really durable.
	Done uint64
	// Following is true if the correct node last reported its role as that of a follower.
	Following bool
	// Numbers is scratch space for the code that plants the bug.
	Numbers [2]uint64
	// Value is scratch space for the code that plants the bug. It must hold plain data.
	Value any
}

// MutantCheck says how the model checker (`check --mutant`) finds a bug that was planted for
// mutation testing. A bug that the default check finds needs only DefaultModel. Any other one
// has bounds of its own. If it needs a certain history, such as a lagging follower, the search
// starts from the state that a scripted simulation (a scenario) has reached.
type MutantCheck struct {
	// DefaultModel names one of the protocol's CheckModels that finds the bug. The other fields are
	// then empty. It is "" if the bug is beyond the default check, or nobody has tried.
	DefaultModel string
	// Bounds overrides the model checker's default limits for the protocol, such as the number of
	// crashes. Fewer faults give a shorter counterexample.
	Bounds map[string]string
	// Scenario is the scripted simulation that leads to the state where the search starts, in YAML
	// without the keys `name` and `protocol`. If it is "", the search starts from the initial
	// state.
	Scenario string
	// Violates names the property that a shortest counterexample violates.
	Violates string
	// Steps is the length of a shortest counterexample, counted from where the search starts.
	Steps int
	// Protocol names the protocol in which to plant the bug, if the bug is a generic one that fits
	// several protocols.
	Protocol string
	// SkipReason explains why the model checker cannot find the mutant. It is "" if it can.
	SkipReason string
}

// CheckedProtocol returns the name of the protocol in which the model checker looks for this
// planted bug.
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
