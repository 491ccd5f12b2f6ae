package challenge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// MoveKind says what a move does. It is the first part of the move's ID.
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

// moveOrder lists the kinds of move in the order in which a position offers them.
var moveOrder = []MoveKind{Request, Deliver, Fsync, Timeout, Break, Isolate, Heal, Crash, Restart, Drop}

// moveKinds maps the model checker's name for a kind of step to the kind of move.
var moveKinds = map[string]MoveKind{
	"invoke": Request, "deliver": Deliver, "sync": Fsync, "fire": Timeout, "break": Break, "crash": Crash, "restart": Restart, "drop": Drop,
	"cut": Isolate, "heal": Heal,
}

// model is the model checker's model of a challenge's cluster, with the steps divided into moves and
// automatic steps. It is not safe for concurrent use.
type model struct {
	challenge *Challenge
	nodes     *nodes.Model
	settings  map[string]string // the settings with which nodes was built
	setup     *sim.Setup
	links     protocols.LinkKind
	stepper   *explore.Stepper
	expander  explore.Expander
	goal      int                     // the index of Challenge.Violate among the model's properties
	steps     map[explore.Label]*step // caches the results of classify
	// err is set if the automatic steps after some move did not end.
	err error
}

// step describes one step of the model checker in the terms of a challenge.
type step struct {
	nodes.Action
	label explore.Label
	kind  MoveKind // is "" if the step is never a move
	// id is the ID of the move, unless several possible moves share it.
	id string
	// key orders the steps in the same way in every process, which their labels do not.
	key         string
	isAutomatic bool
	isAllowed   bool // is true if the rules offer the step to the student
}

// option is a move that is possible in some state.
type option struct {
	*step
	id   string   // is unique among the options of the state
	next []uint32 // the state after the move's first step, before the automatic ones
}

// newModel builds the model of a challenge with the given planted bug and overrides of its scenario.
func newModel(lab *scenarios.Lab, c *Challenge, mutant string, overrides []string) (*model, error) {
	scenario, err := lab.Parse("the scenario of "+c.Name, strings.NewReader(c.Scenario+"\nname: "+c.Name+"\n"), overrides...)
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	if run.Links.Kind == protocols.Stream && len(c.Rules.Withheld)+len(c.Rules.Disconnected) > 0 {
		return nil, fmt.Errorf("the challenge %s withholds messages, but a stream cannot skip one; use rules.automatic", c.Name)
	}
	definition, err := withOnlyInvariant(lab, c.Violate).ScenarioModel(scenario, run, mutant)
	if err != nil {
		return nil, err
	}
	built, settings, err := definition.Build(c.settings(run.Links.Kind))
	if err != nil {
		return nil, err
	}
	m := &model{
		challenge: c, nodes: built.(*nodes.Model), settings: settings, stepper: explore.NewStepper(built), expander: built.Expander(),
		goal: explore.PropertyIndex(built, c.Violate), steps: map[explore.Label]*step{}, links: run.Links.Kind,
	}
	if m.goal < 0 {
		return nil, fmt.Errorf("the challenge %s is to violate %q, which the model checker does not check for %s", c.Name, c.Violate, run.Protocol)
	}
	world, err := m.nodes.StartWorld()
	if err != nil {
		return nil, err
	}
	m.setup = world.Setup()
	return m, nil
}

// withOnlyInvariant returns a copy of the lab's runner in which no protocol has any invariant but the
// named one. Searches are then faster, because states need not record what the others have seen.
func withOnlyInvariant(lab *scenarios.Lab, name string) *runner.Runner {
	reduced := *lab.Runner
	reduced.Catalog = slices.Clone(reduced.Catalog)
	for i := range reduced.Catalog {
		invariants := &reduced.Catalog[i].Lab.Invariants
		*invariants = slices.DeleteFunc(slices.Clone(*invariants), func(i protocols.Invariant) bool { return i.Name != name })
	}
	return &reduced
}

// settings translates the challenge's rules into settings of the model checker. Each budget includes
// the moves of the opening.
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

// countMoves returns how many of the moves with the given IDs are of one kind.
func countMoves(ids []string, kind MoveKind) (count int) {
	for _, id := range ids {
		if strings.HasPrefix(id, string(kind)+".") {
			count++
		}
	}
	return count
}

// classify says whether a step of the model checker is a move, is automatic, or is left out.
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

// withholds reports whether the rules keep a message of the given type between two nodes from ever
// arriving.
func (r *Rules) withholds(messageType, from, to string) bool {
	return slices.Contains(r.Withheld, messageType) || slices.Contains(r.Disconnected, from) && slices.Contains(r.Disconnected, to)
}

// isSolved reports whether the challenge's property is violated in a state.
func (m *model) isSolved(state []uint32) bool { return m.expander.Matches(state)>>m.goal&1 != 0 }

// options returns the moves that are possible in a state, in the order in which they are offered.
// It includes those that only the opening may play. If several moves would have the same ID, the
// second gets the suffix ".2", and so on.
func (m *model) options(state []uint32) (options []option) {
	states, labels := m.stepper.Successors(state)
	for i, label := range labels {
		if s := m.classify(label); s.kind != "" && !s.isAutomatic {
			options = append(options, option{s, s.id, states[i]})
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

// maxAutomaticSteps limits the automatic steps after one move, in case the nodes never stop sending
// automatic messages.
const maxAutomaticSteps = 1000

// settle takes automatic steps from a state until there is none, and returns the resulting state.
// It appends the steps to path, unless that is nil.
func (m *model) settle(state []uint32, path *explore.Path) []uint32 {
	for range maxAutomaticSteps {
		var first *step
		states, labels := m.stepper.Successors(state)
		for i, label := range labels {
			if s := m.classify(label); s.isAutomatic && (first == nil || s.key < first.key) {
				first, state = s, states[i]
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
