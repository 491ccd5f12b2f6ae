package nodes

import (
	"errors"
	"fmt"
	"slices"
	gosync "sync"
	"sync/atomic"

	"quorumlab/checker/explore"
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// The properties, as bits: those checked here, then the judge's, in the order of
// Model.judged, then those of client histories, in the order of Seen.Properties.
const (
	hitsForce uint64 = 1 << iota
	hitsPanic
	hitsAnswered
	hitsRefines
	hitsConserved
	hitsLocks
	hitsResolved
	hitsServed
	hitsJudged
	// brokenHits mark a node's forbidden actions.
	brokenHits = hitsForce | hitsPanic | hitsRefines
)

// apart are the invariants checked on individual steps and states.
var apart = map[string]uint64{"force-order": hitsForce, "in-doubt-locks": hitsLocks, "conservation": hitsConserved}

// Model is a world as a model.
type Model struct {
	config Config
	codec  *codec.Codec
	nodes  int
	ids    []protocols.NodeID // of all nodes

	cells     explore.Interner[string, *content]
	disks     explore.Interner[string, protocols.Disk]
	timers    explore.Set[protocols.Timer]
	messages  explore.Interner[string, protocols.Message]
	results   explore.Interner[string, protocols.Reply]
	pairs     explore.Interner[string, *pair]
	clients   explore.Set[clientState]
	histories explore.Interner[string, *judged]
	monitors  explore.Interner[string, *monitor]

	// judged are the invariants that a checker.Set judges, first is one that has seen nothing.
	judged       []protocols.Invariant
	first        *invariant.Set
	setup        *sim.Setup
	narrator     *narrate.Narrator
	observations explore.Interner[string, *Observation]
	values       explore.Interner[string, struct{}]

	adding    gosync.Mutex // for the arenas
	outcomes  explore.Arena[outcome]
	moveds    explore.Arena[moved]
	reacted   explore.Memo // cell, act → outcome
	moving    explore.Memo // pair, move → moved
	sending   explore.Memo // pair, move that sends → pair
	judging   explore.Memo // monitor, observation → monitor
	blurred   explore.Memo // pair, direction → pair
	recording explore.Memo // history, entry → history
	// tested marks, as hits, the judged invariants that were put to the test.
	tested  atomic.Uint64
	entries explore.Set[entry]

	// durable: durability is checked; voting: ac3 is; locking: in-doubt transactions hold
	// locks; conserving: the balances add up to the total. replaying: delivered commands
	// are re-executed.
	durable, voting, locking, conserving, replaying bool
	// operator is the last of the clients, -1 if there is none (operator.go).
	operator     int
	total        int64
	transactions explore.Set[uint64]
	holding      explore.Memo // cell, question → answer
	aging        explore.Memo // cell, whether its clock lags → cell
	born         uint32       // the ticks that had passed where exploration begins
	// serving: the liveness property is that clients are served.
	serving bool
	owed    timerClasses
	// disturbed: a fault occurred or a timer fired before exploration began.
	disturbed bool
	// prologue leads from boot to where exploration begins, nil if that is boot.
	prologue *explore.Path

	coverage covered
}

// commandsMax is the most commands per client: a request number is one byte.
const commandsMax = 255

// nodesMax is how many nodes have a bit in situation.ups.
const nodesMax = 32

// New makes a model of a world. The error tells what is wrong with the
// protocol's parameters.
func New(config Config) (*Model, error) {
	m := &Model{config: config, codec: config.Codec, nodes: len(config.Names)}
	// If no message is a hint, the limit has no effect and reductions can ignore it.
	m.config.Limits.PromptHints = config.Limits.AllHints || config.Limits.PromptHints && slices.ContainsFunc(config.Protocol.Types.Values(), func(value any) bool {
		_, ok := value.(protocols.Advisory)
		return ok
	})
	m.durable = config.Protocol.HasInvariant("durability")
	m.voting = config.Protocol.HasInvariant("ac3")
	m.replaying = config.Protocol.HasInvariant("snapshot") || config.Protocol.HasInvariant("exactly-once")
	m.locking = config.Protocol.HasInvariant("in-doubt-locks")
	if err := m.addOperator(); err != nil {
		return nil, err
	}
	if m.nodes > nodesMax {
		return nil, fmt.Errorf("%d nodes are too many to explore, %d at most", m.nodes, nodesMax)
	}
	for _, client := range config.Clients {
		if len(client.Contacts) == 0 || len(client.Commands) > commandsMax {
			return nil, errors.New("world: a client without contacts, or with too much to ask")
		}
	}
	b := &config.Budgets
	for _, budget := range []int{b.Timers, b.Idle, b.Crashes, b.Losses, b.Edits, b.Drops, b.Duplicates, b.Breaks, b.Expirations, b.Cuts, b.Changes} {
		if budget < 0 || budget > BudgetMax {
			return nil, fmt.Errorf("world: a budget of %d, expected 0 to %d", budget, BudgetMax)
		}
	}
	if b.Ticks < 0 || b.Ticks > TicksMax || config.Skew < 0 || config.Skew > million {
		return nil, fmt.Errorf("world: %d ticks, %d ppm; expected 0 to %d, and 0 to %d", b.Ticks, config.Skew, TicksMax, million)
	}
	if config.Protocol.Links == protocols.Stream && b.Drops+b.Duplicates > 0 || config.Protocol.Links == protocols.Datagram && b.Breaks > 0 {
		return nil, errors.New("streams neither drop nor double, and datagrams do not break")
	}
	if b.Expirations > expirationsMax {
		return nil, fmt.Errorf("world: clients give up %d times, expected 0 to %d", b.Expirations, expirationsMax)
	}
	if config.AtLast {
		if err := m.prepareLiveness(); err != nil {
			return nil, err
		}
	}
	m.history(nil)
	m.setUp()
	for i := range config.Names {
		m.ids = append(m.ids, protocols.NodeID(i+1))
		if _, err := m.setup.NewNode(m.ids[i], sim.Edit{}); err != nil {
			return nil, err
		}
	}
	if err := m.prepareJudge(); err != nil {
		return nil, err
	}
	if len(config.Limits.Before) > 0 {
		if err := m.walkToStart(); err != nil {
			return nil, err
		}
		m.born = m.cellOf(m.here()[0]).Ticks
		m.disturbed = slices.ContainsFunc(m.prologue.Steps, func(l explore.Label) bool { return !kinds[l.Kind()].ordinary })
	}
	if config.Protocol.HasInvariant("conservation") {
		initial := explore.NewStepper(m).Initial()[0]
		total, known := m.sum(initial)
		m.total, m.conserving = total, known && m.conserves(initial)
	}
	return m, nil
}

// Width implements explore.Model: nodes, pairs, clients, history, monitor and
// budgets.
func (m *Model) Width() int { return m.nodes + m.pairCount() + len(m.config.Clients) + 3 }

func (m *Model) pairCount() int { return m.nodes * (m.nodes - 1) / 2 }

// Bytes implements explore.Model. What nodes hold is counted by the size of
// their canonical bytes.
func (m *Model) Bytes() uint64 {
	var sum uint64
	for _, part := range []interface{ Bytes() uint64 }{
		&m.cells, &m.disks, &m.timers, &m.messages, &m.results, &m.pairs, &m.clients, &m.histories, &m.observations, &m.monitors,
		&m.values, &m.entries, &m.transactions, &m.outcomes, &m.moveds,
		&m.reacted, &m.moving, &m.sending, &m.judging, &m.recording, &m.blurred, &m.holding, &m.aging,
	} {
		sum += part.Bytes()
	}
	return sum
}

// question is a property with the bit that reports it.
type question struct {
	explore.Property
	bit uint64
}

// asked returns the properties checked for this protocol in this world: its invariants, and
// those no protocol names.
func (m *Model) asked() (all []question) {
	ask := func(bit uint64, name, sentence string, expectation explore.Expectation, asked bool) {
		if asked {
			all = append(all, question{explore.Property{Name: name, Sentence: sentence, Expectation: expectation, AtEnd: m.ended(name)}, bit})
		}
	}
	if m.config.Seen != nil {
		for i, p := range m.config.Seen.Properties {
			ask(m.hitsSeen()<<i, p.Name, p.Sentence, explore.Never, m.clientCount() > 0)
		}
	}
	for _, d := range invariant.All(m.config.Protocol) {
		at := protocols.IndexOfInvariant(m.judged, d.Name)
		bit := apart[d.Name]
		if at >= 0 {
			bit = hitsJudged << at
		}
		ask(bit, d.Name, d.Statement, explore.Never, bit != 0 && m.config.Protocol.HasInvariant(d.Name) &&
			(m.clientCount() > 0 || !slices.Contains(ofRequests, d.Name)) &&
			(bit != hitsConserved || m.conserving) && (d.Name != reasoned || !m.disturbed))
	}
	for _, p := range m.config.Ending.Properties { // no state hits those that are not invariants, too
		ask(0, p.Name, p.Sentence, explore.Never, protocols.IndexOfInvariant(m.judged, p.Name) < 0)
	}
	ask(hitsRefines, "refines-zab-spec", "Every step of a node is a step of the specification, or changes nothing of what that speaks of.", explore.Never, m.config.Shadow != nil)
	ask(hitsPanic, "no-failure", "No node meets what it takes for impossible.", explore.Never, true)
	ask(hitsAnswered, "answered", "A client is answered.", explore.Sometimes, m.clientCount() > 0)
	ask(hitsResolved, "ac5", "Whenever a participant has voted YES, it has decided at last, and holds no locks of the transaction any more; of nodes that stay down nothing is asked.", explore.Again, m.config.AtLast && m.voting)
	ask(hitsServed, "served", "All that clients ask is answered at last.", explore.Again, m.serving)
	return all
}

// hitsSeen is the bit of the first property of what the clients saw.
func (m *Model) hitsSeen() uint64 { return hitsJudged << len(m.judged) }

// reasoned is the invariant that speaks of runs without faults and time-outs only.
const reasoned = "ac4"

// ofRequests are the invariants that only a run with a request can violate.
var ofRequests = []string{"durability", "exactly-once", "ac1", "ac2", "ac3", "ac4", "in-doubt-locks", "conservation"}

// Properties implements explore.Model.
func (m *Model) Properties() []explore.Property {
	var properties []explore.Property
	for _, q := range m.asked() {
		properties = append(properties, q.Property)
	}
	return properties
}

// Expander implements explore.Model.
func (m *Model) Expander() explore.Expander {
	return &expander{
		Model: m, asked: m.asked(), budgets: m.config.Budgets,
		effectless: m.config.Limits.Effectless && m.config.Protocol.Links == protocols.Datagram && !m.config.AtLast,
	}
}

func (m *Model) name(id protocols.NodeID) string { return m.config.Names[id-1] }
