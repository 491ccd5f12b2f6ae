package challenge

import (
	"quorumlab/scenarios/library"
)

// Challenge is a puzzle in which a student makes a protocol violate a property, by choosing moves
// such as delivering a message or crashing a node. It is decoded from a YAML file.
type Challenge struct {
	// Name identifies the challenge in commands and links.
	Name string `yaml:"name" jsonschema:"required"`
	// Par is the number of moves in a shortest solution. Check compares it with the model checker's
	// result.
	Par int `yaml:"par" jsonschema:"required"`
	// Violate names the property that a solution violates, such as "agreement".
	Violate string `yaml:"violate,omitempty"`
	// Reach takes the place of Violate. It is a goal as in a question, such as "n3 leads" or "entry 2 is
	// overwritten" (see package predicate), that a solution makes true.
	Reach string `yaml:"reach,omitempty"`
	// Mutant names the bug that is planted in all nodes, or is "" if the protocol is unchanged.
	Mutant string `yaml:"mutant,omitempty"`
	// Fix lists changes to Scenario, each of the form path=value, that make the violation
	// impossible. It is for a challenge that exploits a weak configuration, and not a planted bug.
	// A test checks that the changed challenge has no solution.
	Fix []string `yaml:"fix,omitempty"`
	// Scenario is the YAML text of the scenario that sets up the cluster and its clients, without
	// the key `name`. The simulator runs it up to the time in its key check.from, and the game
	// starts in that state. The clients' later operations become moves.
	Scenario string `yaml:"scenario" jsonschema:"required"`
	// Opening lists the IDs of moves that are played before the student's first. They may crash any
	// node and fire any timer, and do not count against the limits in Rules.
	Opening []string `yaml:"opening,omitempty"`
	// Rules says which moves the student has.
	Rules Rules `yaml:"rules" jsonschema:"required"`
	// Texts holds the challenge's texts by the code of their language.
	Texts map[string]Text `yaml:"text" jsonschema:"required"`
	// Variants lists other forms of the challenge. A student's ID selects one of them, or the challenge as it is.
	Variants []Variant `yaml:"variants,omitempty"`

	// Student is the ID for which the challenge has been varied, or "". A file cannot set it.
	Student string
	// overrides lists the changes to Scenario that the student's variant makes.
	overrides []string
}

// Variant is a form of a challenge that needs another solution.
type Variant struct {
	// Set lists changes to the challenge's scenario, each of the form path=value.
	Set []string `yaml:"set" jsonschema:"required"`
	// Par is the number of moves in a shortest solution of this form.
	Par int `yaml:"par" jsonschema:"required"`
}

// Rules says what a student may do in a challenge, a puzzle in which the student steers a simulated
// cluster move by move. Delivering a message and sending a client's request are always allowed.
// Rules also says which steps happen automatically.
type Rules struct {
	// Crashes is how many times the student may crash a node.
	Crashes int `yaml:"crashes,omitempty"`
	// Crashable lists the nodes that may crash. If it is empty, all may.
	Crashable []string `yaml:"crashable,omitempty"`
	// NoRestarts keeps a crashed node down.
	NoRestarts bool `yaml:"no-restarts,omitempty"`
	// Drops is how many messages the student may drop or, if the links are streams, how many
	// connections the student may break.
	Drops int `yaml:"drops,omitempty"`
	// Partitions is how many times the student may cut one node off from all others.
	Partitions int `yaml:"partitions,omitempty"`
	// Timeouts is how many times the student may fire a timer.
	Timeouts int `yaml:"timeouts,omitempty"`
	// Timers maps the name of each timer that the student may fire to the nodes at which it may.
	Timers map[string][]string `yaml:"timers,omitempty"`
	// TimeoutsWhenIdle lets a timer fire only while no message can arrive and no request is left to
	// send, as in a system whose timeouts are much longer than its delays.
	TimeoutsWhenIdle bool `yaml:"timeouts-when-idle,omitempty"`
	// ManualFsync lists the nodes at which the student decides when an fsync completes. Such a node
	// handles nothing else during its fsync. Once the student has used up all allowed crashes, all
	// fsyncs complete automatically.
	ManualFsync []string `yaml:"manual-fsync,omitempty"`
	// Automatic lists the types of the messages that arrive without a move, as soon as they can.
	Automatic []string `yaml:"automatic,omitempty"`
	// Withheld lists the types of the messages that never arrive and are not shown, such as
	// heartbeats. A datagram network may lose any message, so this only narrows the student's choice.
	Withheld []string `yaml:"withheld,omitempty"`
	// Disconnected lists nodes that cannot reach each other. All datagrams between two of them are
	// withheld, and the picture shows their links as cut.
	Disconnected []string `yaml:"disconnected,omitempty"`
}

// Text holds what a student reads about a challenge, in one language.
type Text struct {
	// Title names the bug or weakness in a few words.
	Title string `yaml:"title" jsonschema:"required"`
	// Goal says in one sentence what the student must achieve.
	Goal string `yaml:"goal" jsonschema:"required"`
	// Introduction explains the bug and the starting position, but not the solution.
	Introduction string `yaml:"introduction" jsonschema:"required"`
	// Explanation is shown after the challenge is solved. It says why the solution works, and how a
	// correct system prevents it.
	Explanation string `yaml:"explanation" jsonschema:"required"`
	// Timers says for each timer in Rules.Timers what its expiry means, such as "starts an election".
	Timers map[string]string `yaml:"timers,omitempty"`
}

// Text returns what a student reads about the challenge (an interactive puzzle), in the language
// with the code lang. It falls back to English if there is no such translation.
func (c *Challenge) Text(lang string) Text {
	if text, ok := c.Texts[lang]; ok {
		return text
	}
	return c.Texts[library.English]
}
