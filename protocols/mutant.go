package protocols

import (
	"cmp"
	"strings"
	"time"
)

// Mutant is a known bug: a rule by which a wrapper makes a correct node err. It proves
// that the lab would notice that bug. Package mutant makes the wrappers.
type Mutant struct {
	Name string
	// Property is what breaks: an invariant, or a consistency model.
	Property string
	// Bug says in a line what is wrong, Source which system or paper had that bug.
	Bug, Source string
	// Scenario shows it within Seeds seeds from 1 (`sweep --mutants`). Seed is one that
	// does, as the scenario is now; 0 if none is recorded.
	Scenario string
	Seeds    int
	Seed     uint64
	// TortureScenario is the scenario that shows it on real processes; "" for the usual one.
	TortureScenario string
	// Check is how exploration shows it.
	Check MutantCheck
	Rule  MutantRule
	// SkipConfigCheck puts the bug into the simulated driver: it boots a node with whatever an edited
	// configuration says, and takes the peers there for the members.
	SkipConfigCheck bool

	// Wrap makes a mutant of a node that has yet to be given Recovered; mutant.Of sets it.
	Wrap func(Node) Node
	// Protocol is the protocol that the bug belongs to, "" for any; the catalog sets it.
	Protocol string
}

// MutantRule makes one step of m.Inner, and errs in doing so. It is deterministic, like a node.
type MutantRule func(m *MutantNode, now time.Duration, event Event, out *Effects)

// MutantNode is the state of a mutant: the correct node, and what its rule remembers.
type MutantNode struct {
	Inner  Node
	Mutant string // its name
	// Forged is the last mark that the node was told of too early, Honest the last that it
	// has to wait for, Done the last that is stable (mutant.Hasty).
	Forged, Honest, Done uint64
	// Following reports whether the node has noted that it follows a leader (mutant.Hasty).
	Following bool
	// Numbers and Value are for the rule to use.
	Numbers [2]uint64
	Value   any
}

// MutantCheck says how exploration shows a mutant (`check --mutant`): in its protocol's default
// world or, if the bug needs a history (a node that lags behind, a log with an entry that
// the leader lacks), around a scenario.
type MutantCheck struct {
	// Bounds overrides the protocol's defaults. Fewer faults make the counterexample shorter.
	Bounds map[string]string
	// Scenario is a document of the scenario language without `name` and `protocol`, or "".
	Scenario string
	// Violates is the property that a shortest run violates, and Steps is its length, from
	// where exploration begins.
	Violates string
	Steps    int
	// Protocol is the world's protocol, for a mutant that belongs to none.
	Protocol string
	// SkipReason says why no world shows the mutant, if that is so.
	SkipReason string
}

// CheckedProtocol names the protocol in whose world the mutant is shown.
func (m *Mutant) CheckedProtocol() string { return cmp.Or(m.Protocol, m.Check.Protocol) }

// ParseSettings reads values as --set takes them, with spaces between: "crashes=1 idle=2".
func ParseSettings(text string) map[string]string {
	values := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		values[name] = value
	}
	return values
}
