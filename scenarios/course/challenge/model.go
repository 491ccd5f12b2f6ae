package challenge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// MoveKind says what a student's move in a challenge does, such as delivering a message or crashing
// a node. It is the first part of the move's ID.
type MoveKind string

// The kinds of move.
const (
	Request MoveKind = "request" // A client sends its next request.
	Deliver MoveKind = "deliver" // A message arrives.
	Fsync   MoveKind = "fsync"   // A node's fsync completes.
	Timeout MoveKind = "timeout" // A node's timer fires.
	Break   MoveKind = "break"   // A connection breaks, and loses the messages in flight.
	Isolate MoveKind = "isolate" // A partition cuts a node off from all others.
	Heal    MoveKind = "heal"    // The partition heals.
	Crash   MoveKind = "crash"   // A node crashes. It loses its unsynced writes, and what it has sent on streams.
	Restart MoveKind = "restart" // A crashed node restarts.
	Drop    MoveKind = "drop"    // A message is lost.
)

// moveOrder lists the kinds of move that a student can play in a challenge, in the order in which
// they are offered.
var moveOrder = []MoveKind{Request, Deliver, Fsync, Timeout, Break, Isolate, Heal, Crash, Restart, Drop}

// moveKinds maps the model checker's name for a kind of step to the kind of move.
var moveKinds = map[string]MoveKind{
	"invoke": Request, "deliver": Deliver, "sync": Fsync, "fire": Timeout, "break": Break, "crash": Crash, "restart": Restart, "drop": Drop,
	"cut": Isolate, "heal": Heal,
}

// model is the state machine on which a challenge is played. It wraps the model checker's model of
// the cluster, and divides the transitions into moves that the student chooses and steps that
// happen automatically. It is not safe for concurrent use.
type model struct {
	challenge *Challenge
	// nodes is the model checker's model of the cluster.
	nodes    *nodes.Model
	settings map[string]string // the settings with which nodes was built
	setup    *sim.Setup
	links    protocols.LinkKind
	driver   *nodes.Driver
	protocol protocols.Protocol
	// reach is the student's goal, or nil if that is to violate a property.
	reach *predicate.Predicate
	steps map[explore.Label]*step // caches the results of classify
	// err is set if the automatic steps after a move were still going on at the limit
	// maxAutomaticSteps.
	err error
}

// step is a transition of the model checker, such as a delivery or a crash, together with how a
// challenge treats it: as a move that the student may play, as something that happens
// automatically, or as forbidden.
type step struct {
	nodes.Action
	// label is the model checker's identifier for the transition.
	label explore.Label
	// kind is the kind of move, or "" if a student can never play this transition.
	kind MoveKind
	// id names the move, as in "deliver.n1.n2.Prepare". It is not unique if, say, two such messages
	// are in flight.
	id string
	// key is a description of the transition, used for sorting. Labels cannot serve for that,
	// because their order may differ between runs of the program.
	key string
	// isAutomatic is true if the transition happens without the student choosing it.
	isAutomatic bool
	// isAllowed is false if the challenge's rules forbid the transition.
	isAllowed bool
}

// option is a move, such as the delivery of a message, that is possible in one particular state of
// a challenge.
type option struct {
	*step
	// id names the move, and is unique among the moves of that state.
	id string
	// next is the model checker's state right after the move, before the steps that follow it
	// automatically.
	next []uint32
}

// newModel builds the model checker's model in which the challenge c is played. mutant names a bug
// to plant in the protocol, or is "". overrides lists changes to the challenge's scenario, each of
// the form path=value. invariants names those that the model must check.
func newModel(lab *scenarios.Lab, c *Challenge, mutant string, overrides, invariants []string) (*model, error) {
	scenario, err := c.parseScenario(lab, overrides)
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	if run.Links.Kind == protocols.Stream && len(c.Rules.Withheld)+len(c.Rules.Disconnected) > 0 {
		return nil, fmt.Errorf("the challenge %s withholds messages, but a stream cannot skip one; use rules.automatic", c.Name)
	}
	definition, err := withOnlyInvariants(lab, invariants).ScenarioModel(scenario, run, mutant)
	if err != nil {
		return nil, err
	}
	built, settings, err := definition.Build(c.settings(run.Links.Kind))
	if err != nil {
		return nil, err
	}
	m := &model{challenge: c, nodes: built.(*nodes.Model), settings: settings, steps: map[explore.Label]*step{}, links: run.Links.Kind}
	if explore.PropertyIndex(built, c.Violate) < 0 && c.Violate != "" {
		return nil, fmt.Errorf("the challenge %s is to violate %q, which the model checker does not check for %s", c.Name, c.Violate, run.Protocol)
	}
	if m.driver, err = m.nodes.NewDriver(); err != nil {
		return nil, err
	}
	world, err := m.nodes.StartWorld()
	if err != nil {
		return nil, err
	}
	m.setup = world.Setup()
	m.protocol, _ = lab.ProtocolOf(run)
	return m, m.checkNames()
}

// parseScenario returns the challenge's scenario in the student's variant, with further overrides.
func (c *Challenge) parseScenario(lab *scenarios.Lab, overrides []string) (*spec.Scenario, error) {
	return lab.Parse("the scenario of "+c.Name, strings.NewReader(c.Scenario+"\nname: "+c.Name+"\n"), slices.Concat(c.overrides, overrides)...)
}

// withOnlyInvariants returns a copy of lab.Runner in which the protocols have no invariant except
// the named ones. This speeds up the model checker, whose states then need not include the history
// that the other invariants keep.
func withOnlyInvariants(lab *scenarios.Lab, names []string) *runner.Runner {
	reduced := *lab.Runner
	reduced.Catalog.Protocols = slices.Clone(reduced.Catalog.Protocols)
	for i := range reduced.Catalog.Protocols {
		invariants := &reduced.Catalog.Protocols[i].Lab.Invariants
		*invariants = slices.DeleteFunc(slices.Clone(*invariants), func(i protocols.Invariant) bool { return !slices.Contains(names, i.Name) })
	}
	return &reduced
}

// settings translates the challenge's rules into settings of the model checker. The limits on
// crashes, partitions, timeouts and lost messages are raised by the number of such moves in
// c.Opening, the scripted moves before the student's first.
func (c *Challenge) settings(links protocols.LinkKind) map[string]string {
	budget := func(limit int, kind MoveKind) string { return strconv.Itoa(limit + countMoves(c.Opening, kind)) }
	settings := protocols.ParseSettings("clients=4 operations=8 endings=0 disks=prompt hints=any calls=prompt effectless=delivered " +
		"power=on fires= timers=0 idle=0 losses=0 edits=0 expirations=0 duplicates=0 drops=0 breaks=0")
	settings["crashes"], settings["cuts"] = budget(c.Rules.Crashes, Crash), budget(c.Rules.Partitions, Isolate)
	if c.Rules.TimeoutsWhenIdle {
		settings["idle"] = budget(c.Rules.Timeouts, Timeout)
	} else {
		settings["timers"] = budget(c.Rules.Timeouts, Timeout)
	}
	if links == protocols.Stream {
		settings["breaks"] = budget(c.Rules.Drops, Break)
	} else {
		settings["drops"] = budget(c.Rules.Drops, Drop)
	}
	return settings
}

// countMoves returns how many of a student's moves in a challenge are of the given kind. ids holds
// the IDs of the moves.
func countMoves(ids []string, kind MoveKind) (count int) {
	for _, id := range ids {
		if strings.HasPrefix(id, string(kind)+".") {
			count++
		}
	}
	return count
}

// classify returns the model checker's transition with the given label, and how the challenge
// treats it: as a move that the student may play, as something that happens automatically, or as
// forbidden. The result is cached.
func (m *model) classify(label explore.Label) *step {
	if known := m.steps[label]; known != nil {
		return known
	}
	s := &step{Action: m.nodes.Action(label), label: label, key: m.nodes.DescribeStep(label).String(), isAllowed: true}
	m.steps[label], s.kind = s, moveKinds[s.Kind]
	rules, node := &m.challenge.Rules, m.setup.Name(s.Node)
	parts := []string{node}
	switch s.kind {
	case Request:
		parts = []string{s.Client}
	case Deliver, Drop:
		messageType := narrate.TypeName(s.Message)
		parts = []string{m.setup.Name(s.Peer), node, messageType}
		s.isAllowed = !rules.withholds(messageType, parts[0], node)
		s.isAutomatic = s.kind == Deliver && s.isAllowed && slices.Contains(rules.Automatic, messageType)
	case Fsync:
		s.isAutomatic = !slices.Contains(rules.ManualFsync, node)
	case Timeout:
		parts, s.isAllowed = append(parts, s.Timer.Name), slices.Contains(rules.Timers[s.Timer.Name], node)
	case Break:
		parts = append(parts, m.setup.Name(s.Peer))
	case Crash:
		s.isAllowed = len(rules.Crashable) == 0 || slices.Contains(rules.Crashable, node)
	case Restart:
		s.isAllowed = !rules.NoRestarts
	default:
		s.isAutomatic = slices.Contains([]string{"disconnect", "request", "answer", "lose to a cut"}, s.Kind)
	}
	if s.IsVariant {
		s.kind = ""
	}
	s.id = string(s.kind) + "." + strings.Join(parts, ".")
	return s
}

// withholds reports whether the rules of a challenge, a puzzle in which the student delivers
// messages by hand, forbid delivering a message of the given type between the two named nodes.
func (r *Rules) withholds(messageType, from, to string) bool {
	return slices.Contains(r.Withheld, messageType) || slices.Contains(r.Disconnected, from) && slices.Contains(r.Disconnected, to)
}

// isSolved reports whether the student has solved a challenge in the given state. A challenge is a
// puzzle in which the student orders events and faults so as to violate a certain property of a
// protocol.
func (m *model) isSolved(state []uint32) bool {
	if m.reach != nil {
		holds, _ := m.reaches(state)
		return holds
	}
	return m.driver.Violates(state, m.challenge.Violate)
}

// options returns the moves, such as delivering a message or crashing a node, that are possible in
// a state of a challenge (a puzzle for students). They are in the order in which they are offered.
// The list includes moves that are forbidden to the student, because the challenge's scripted first
// moves (Challenge.Opening) may use them. If several moves would have the same ID, the second gets
// the suffix ".2", and so on.
func (m *model) options(state []uint32) (options []option) {
	for _, next := range m.driver.Steps(state) {
		if s := m.classify(next.Label); s.kind != "" && !s.isAutomatic {
			options = append(options, option{s, s.id, next.State})
		}
	}
	slices.SortFunc(options, func(a, b option) int {
		return cmp.Or(slices.Index(moveOrder, a.kind)-slices.Index(moveOrder, b.kind), strings.Compare(a.id, b.id),
			b.LostPackets-a.LostPackets, strings.Compare(a.key, b.key))
	})
	// Of the ways in which one node can crash, only the first is a move. It loses the most packets.
	options = slices.CompactFunc(options, func(a, b option) bool { return a.kind == Crash && a.id == b.id })
	for i, first := 1, 0; i < len(options); i++ {
		if options[i].id != options[first].id {
			first = i
		} else {
			options[i].id += "." + strconv.Itoa(i-first+1)
		}
	}
	return options
}

// maxAutomaticSteps limits the steps that happen by themselves after a student's move, such as
// deliveries that the student does not control. Without it, nodes that answer each other forever
// would hang the game.
const maxAutomaticSteps = 1000

// settle takes the steps that happen without a move by the student, such as the delivery of the
// messages that the challenge's rules list as automatic. It starts in `state`, continues until no
// such step is possible, and returns the resulting state. If path is not nil, the steps are
// appended to it.
func (m *model) settle(state []uint32, path *explore.Path) []uint32 {
	for range maxAutomaticSteps {
		var first *step
		for _, next := range m.driver.Steps(state) {
			if s := m.classify(next.Label); s.isAutomatic && (first == nil || s.key < first.key) {
				first, state = s, next.State
			}
		}
		if first == nil {
			return state
		}
		if path != nil {
			path.States, path.Steps = append(path.States, state), append(path.Steps, first.label)
		}
	}
	m.err = fmt.Errorf("the automatic steps of the challenge %s do not end; remove a message type from rules.automatic", m.challenge.Name)
	return state
}
