package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/steprule"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// The model checker keeps bit sets of the properties that are violated or reached, and these
// constants are the bits. The first eight are built in. In order, they stand for: a message was
// sent before a write that it depends on was durable; a node panicked; a client was answered; a
// node deviated from its formal specification; the total of all account balances changed; the
// invariant on the locks of in-doubt transactions failed; no transaction is in doubt; and the
// clients have been served. From bitFirstInvariant on follow the protocol's invariants, and then
// the consistency models of the client history. The highest bits stand for the step rules.
const (
	bitFsyncOrder uint64 = 1 << iota
	bitPanic
	bitAnswered
	bitRefinement
	bitConservation
	bitLocks
	bitNoneInDoubt
	bitServed
	bitFirstInvariant
	bitFirstRule uint64 = 1 << (64 - steprule.RuleCount)
	// stepViolationBits are the properties that a single step of a node can violate.
	stepViolationBits = bitFsyncOrder | bitPanic | bitRefinement | ^(bitFirstRule - 1)
)

// directChecks lists the invariants for which the model checker has its own implementation, instead
// of reusing the simulator's. It maps each invariant's name to its bit in the bit sets of violated
// properties.
var directChecks = map[string]uint64{"force-order": bitFsyncOrder, "in-doubt-locks": bitLocks, "conservation": bitConservation}

// Model presents a cluster of real protocol nodes, with their network links and clients, as a
// transition system that the model checker can explore. It is safe for concurrent use.
type Model struct {
	config    Config
	codec     *codec.Codec
	nodeCount int
	ids       []protocols.NodeID // the IDs of all nodes, in ascending order
	setup     *sim.Setup
	narrator  *narrate.Narrator
	// retriesOnlyRefusals is true if the protocol keeps no sessions, and would execute a repeated request again. The
	// clients of a Prefix do what their scenario says.
	retriesOnlyRefusals bool
	// operator is the index in config.Clients of the client that requests membership changes, or -1
	// if there is none.
	operator int
	// nodeFailure describes the first panic of a node or, in preference, a node's report that it is not
	// deterministic. It explains the errors for which there is no counterexample.
	nodeFailure atomic.Pointer[sim.Failure]

	// These tables give each distinct value a small ID, by which states, steps and cache keys refer
	// to it.
	nodeStates intern.Interner[string, *nodeState]
	disks      intern.Interner[string, protocols.Disk]
	timers     intern.Set[protocols.Timer]
	messages   intern.Interner[string, protocols.Message]
	replies    intern.Interner[string, protocols.Reply]
	linkStates intern.Interner[string, *linkState]
	clients    intern.Set[clientState]
	entries    intern.Set[historyEntry]
	histories  intern.Interner[string, *checkedHistory]
	// monitors holds the distinct states of the invariant checkers.
	monitors intern.Interner[string, *monitor]
	// observations holds the summaries of steps that the invariant checkers read.
	observations intern.Interner[string, *observation]
	values       intern.Interner[string, struct{}]
	transactions intern.Set[uint64]

	arenaMu         sync.Mutex // guards additions to the two arenas, and coverage
	transitions     intern.Arena[transition]
	linkTransitions intern.Arena[linkTransition]
	// transitionCache remembers the transition that a node's state and an input lead to. The caches
	// below are similar. The comment beside each gives its key and, after the arrow, its value.
	transitionCache intern.Memo
	linkCache       intern.Memo // link, link event → link transition
	sendCache       intern.Memo // link, send event → link
	monitorCache    intern.Memo // monitor, observation → monitor
	historyCache    intern.Memo // history, entry → history
	// resourceCache maps a node's state and a query about its part in transactions to the answer.
	resourceCache intern.Memo
	tickCache     intern.Memo // node, whether its clock runs slow → node after a tick

	// invariants are those of the protocol's invariants that are checked step by step, with the
	// simulator's checkers.
	invariants []protocols.Invariant
	// predicates are the invariants and goals that are evaluated on the nodes of each state.
	predicates []statePredicate
	// stepCount counts the calls of a user's Node.Step, some of which are repeated.
	stepCount atomic.Uint64
	// emptySet holds the checkers for the protocol's invariants in their initial state, before any
	// step.
	emptySet *invariant.Set
	// ruleBits has a bit for each step rule that is checked, and ruleCodec encodes a ruleState.
	ruleBits  uint64
	ruleCodec *codec.Codec
	// exercised is a bit set of the properties that the search has really tested, in that it
	// reached a state that could have violated them.
	exercised atomic.Uint64

	checksDurability bool  // the protocol has the invariant durability
	isCommitProtocol bool  // the protocol is a commit protocol
	checksLocks      bool  // the protocol has the invariant in-doubt-locks
	checksBalances   bool  // the balances must add up to initialBalance
	checksExecution  bool  // an invariant re-executes the delivered commands
	checksService    bool  // the liveness property is that all clients are served
	initialBalance   int64 // the sum of all account balances at the start of the search
	// timerFairness assigns the nodes' timers to the fairness constraints of the liveness check.
	timerFairness timerClasses

	// warmUp is the fault-free path from boot to the state where the search starts. It is nil if
	// the search starts at boot. If the search continues a simulated run, the path consists of the
	// start state alone.
	warmUp *explore.Path
	// startsAfterFault is true if a fault occurred or a timer fired before the start.
	startsAfterFault bool
	// origins[i] holds the clock reading and the disk serial number of node i+1 at the start of the
	// search.
	origins []nodeOrigin
	prefixRecord

	coverage coverageCounts
}

// nodeOrigin holds a node's clock reading and its disk's serial number at the start of the search.
// The serial number grows whenever the disk is replaced.
type nodeOrigin struct {
	clock      time.Duration
	diskSerial int
}

// maxCommands is the limit on the commands of one client, whose index must fit into a byte.
const maxCommands = 255

// maxIsolatedNode is the highest ID of a node that a partition can isolate, because a model state
// has only four bits for that ID.
const maxIsolatedNode = MaxBudget

// New returns the model of a cluster that config describes, for the model checker to explore. It
// returns an error if the protocol rejects its parameters or if a limit on faults is out of range.
// If the search is to start from the last state of a simulated run, it is also an error if the
// model cannot represent that state.
func New(config Config) (*Model, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}
	protocol := &config.Protocol
	m := &Model{
		config: config, codec: config.Codec, nodeCount: len(config.Names), origins: make([]nodeOrigin, len(config.Names)),
		checksDurability: protocol.HasInvariant("durability"), isCommitProtocol: protocol.HasInvariant("ac3"), checksLocks: protocol.HasInvariant("in-doubt-locks"),
		checksExecution: protocol.HasInvariant("snapshot") || protocol.HasInvariant("exactly-once"), predicates: predicatesOf(&protocol.Lab),
	}
	// Without advisory messages the limit has no effect.
	m.config.Limits.AdvisoryFirst = config.Limits.FixedDeliveryOrder || config.Limits.AdvisoryFirst && slices.ContainsFunc(protocol.Types.Values(), func(value any) bool {
		_, ok := value.(protocols.Advisory)
		return ok
	})
	if err := m.prepareClients(); err != nil {
		return nil, err
	}
	for _, id := range m.ids {
		if _, err := m.setup.NewNode(id, sim.Edit{}); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(m.prepareInvariants(), m.prepareStepRules()); err != nil {
		return nil, err
	}
	if err := m.computeStart(); err != nil {
		return nil, err
	}
	if protocol.HasInvariant("conservation") {
		initial := explore.NewStepper(m).Initial()[0]
		total, known := m.totalBalance(initial)
		m.initialBalance, m.checksBalances = total, known && m.preservesBalances(initial)
	}
	if err := m.preparePredicates(); err != nil {
		return nil, err
	}
	return m, nil
}

// prepareClients determines the model's clients, including the one that requests membership
// changes. It also builds the simulator's description of the cluster and these clients.
func (m *Model) prepareClients() error {
	config := &m.config
	m.setup = new(config.Setup)
	m.ids = m.setup.NodeIDs()
	m.retriesOnlyRefusals = config.Prefix == nil && !m.setup.Capabilities().Sessions
	config.Clients = slices.Clone(config.Clients)
	for i := range config.Clients {
		client := &config.Clients[i]
		client.id = protocols.ClientID(i + 1)
		simulated := sim.Client{ID: client.id, Name: client.Name, Contacts: client.Contacts, RetriesOnlyRefusals: m.retriesOnlyRefusals}
		for n, command := range client.Commands {
			simulated.Script = append(simulated.Script, sim.Operation{Number: 1 + i*256 + n, Command: command})
		}
		m.setup.Clients = append(m.setup.Clients, simulated)
	}
	if config.Prefix != nil {
		if err := m.selectClients(); err != nil {
			return err
		}
	}
	if err := m.addOperator(protocols.ClientID(len(m.setup.Clients) + 1)); err != nil {
		return err
	}
	if m.operator >= 0 {
		operator := &config.Clients[m.operator]
		m.setup.Clients = append(m.setup.Clients, sim.Client{ID: operator.id, Name: operator.Name, Contacts: operator.Contacts, RetriesOnlyRefusals: m.retriesOnlyRefusals})
	}
	for _, client := range config.Clients {
		if len(client.Contacts) == 0 || len(client.Commands) > maxCommands {
			return fmt.Errorf("client %s must have at least one contact and at most %d commands", client.Name, maxCommands)
		}
	}
	m.narrator = narrate.Of(m.setup)
	m.narrator.MaxValueLength = 0 // Different steps must have different descriptions.
	if config.CheckLiveness {
		return m.prepareLiveness()
	}
	return nil
}

// Width returns the length of the uint32 vector that encodes a model state. The vector has one
// entry for each node, each pair of nodes and each client. Three more entries hold the client
// history, the state of the invariant checkers, and the numbers of faults injected so far.
func (m *Model) Width() int { return m.nodeCount + m.pairCount() + len(m.config.Clients) + 3 }

// pairCount returns the number of unordered pairs of nodes, which is the number of links.
func (m *Model) pairCount() int { return m.nodeCount * (m.nodeCount - 1) / 2 }

// Bytes estimates the memory that the model's interned values and caches take.
func (m *Model) Bytes() uint64 {
	var sum uint64
	for _, part := range []interface{ Bytes() uint64 }{
		&m.nodeStates, &m.disks, &m.timers, &m.messages, &m.replies, &m.linkStates, &m.clients, &m.histories, &m.observations, &m.monitors,
		&m.values, &m.entries, &m.transactions, &m.transitions, &m.linkTransitions,
		&m.transitionCache, &m.linkCache, &m.sendCache, &m.monitorCache, &m.historyCache, &m.resourceCache, &m.tickCache,
	} {
		sum += part.Bytes()
	}
	return sum
}

// checkedProperty is a property together with the bit that stands for it in sets of violated
// properties. The bit is 0 if the property needs a clock, and so is checked only by running a
// simulation onward from explored states. It is also 0 for a predicate.
type checkedProperty struct {
	explore.Property
	bit uint64
}

// checkedProperties returns all properties that the model checker checks. These are the consistency
// models of the client history, the protocol's invariants, properties that depend on time and are
// checked by simulating onward from a state, and built-in ones such as that no node panics.
func (m *Model) checkedProperties() (all []checkedProperty) {
	hasRequests := m.clientCount() > 0 || len(m.prefixHistory) > 0
	add := func(bit uint64, name string, statement i18n.Message, expectation explore.Expectation, applies bool) {
		if applies {
			all = append(all, checkedProperty{explore.Property{Name: name, Statement: statement, Expectation: expectation, CheckedOnSuffixes: m.isCheckedOnSuffixes(name)}, bit})
		}
	}
	if m.config.History != nil {
		for i, p := range m.config.History.Properties {
			add(m.firstHistoryBit()<<i, p.Name, p.Statement, explore.Always, hasRequests)
		}
	}
	for _, d := range invariant.All(m.config.Protocol) {
		at := protocols.IndexOfInvariant(m.invariants, d.Name)
		bit := directChecks[d.Name] | m.stepRuleBit(d.Name)
		if at >= 0 {
			bit = bitFirstInvariant << at
		}
		add(bit, d.Name, d.Describe(), explore.Always, bit != 0 && m.config.Protocol.HasInvariant(d.Name) &&
			(hasRequests || !slices.Contains(requestInvariants, d.Name)) &&
			(bit != bitConservation || m.checksBalances) && (d.Name != faultFreeInvariant || !m.startsAfterFault))
	}
	for _, p := range m.config.Suffixes.Properties { // The loop above has added those that are also invariants.
		add(0, p.Name, p.Statement, explore.Always, protocols.IndexOfInvariant(m.invariants, p.Name) < 0)
	}
	add(bitRefinement, m.config.SpecProperty, i18n.New("explore.property.refinement"), explore.Always, m.config.NewSpec != nil)
	add(bitPanic, noFailure, i18n.New("explore.property.no-failure"), explore.Always, true)
	add(bitAnswered, "answered", i18n.New("explore.property.answered"), explore.Sometimes, hasRequests)
	add(bitNoneInDoubt, "ac5", i18n.New("explore.property.ac5"), explore.Eventually, m.config.CheckLiveness && m.isCommitProtocol)
	add(bitServed, "served", i18n.New("explore.property.served"), explore.Eventually, m.checksService)
	for _, p := range m.predicates {
		all = append(all, checkedProperty{Property: p.Property})
	}
	return all
}

// firstHistoryBit helps to decode a bit set of violated properties, in which consecutive bits stand
// for consistency models such as linearizability. It returns the lowest of those bits. The bit for
// Config.History.Properties[i] is the result shifted left by i.
func (m *Model) firstHistoryBit() uint64 { return bitFirstInvariant << len(m.invariants) }

// faultFreeInvariant names the invariant AC4 of atomic commitment: if all participants vote YES and
// nothing fails, the transaction commits. It applies only to runs without faults and timeouts.
const faultFreeInvariant = "ac4"

// noFailure is the name of the property that no node panics.
const noFailure = "no-failure"

// requestInvariants lists the invariants that cannot be violated unless a client sends a request.
// "ac1" to "ac4" are the textbook conditions AC1 to AC4 of atomic commit.
var requestInvariants = []string{"durability", "exactly-once", "ac1", "ac2", "ac3", "ac4", "in-doubt-locks", "conservation"}

// Properties returns the properties that a search of this model checks.
func (m *Model) Properties() []explore.Property {
	var properties []explore.Property
	for _, q := range m.checkedProperties() {
		properties = append(properties, q.Property)
	}
	return properties
}

// Expander returns a new successor generator for one worker.
func (m *Model) Expander() explore.Expander {
	return &expander{
		Model: m, properties: m.checkedProperties(), budgets: m.config.Budgets,
		skipNoOps: m.skipsNoOpDatagrams(),
	}
}

// name returns the name by which counterexamples refer to a node.
func (m *Model) name(id protocols.NodeID) string { return m.config.Names[id-1] }

// Archive writes the model's interned values to a checkpoint, or reads them back. Node states and
// messages are stored in their canonical encoding. Transitions are not stored, because they can be
// recomputed.
func (m *Model) Archive(a *intern.Archive) {
	m.values.Archive(a)
	m.messages.ArchiveKeys(a, decoder[protocols.Message](m))
	m.replies.ArchiveKeys(a, decoder[protocols.Reply](m))
	m.nodeStates.ArchiveKeys(a, decoder[*nodeState](m))
	m.disks.ArchiveKeys(a, decoder[protocols.Disk](m))
	m.linkStates.Archive(a)
	m.clients.Archive(a)
	m.histories.Archive(a)
	m.observations.ArchiveKeys(a, decoder[*observation](m))
	m.monitors.Archive(a)
	a.Value(&m.exercised)
}

// CheckArchivable returns an error if the states of the nodes could not be read back from a checkpoint.
func (m *Model) CheckArchivable() error {
	if m.hasOpaqueNodes() {
		return fmt.Errorf("a search of %s cannot be saved in a checkpoint, because its nodes are not plain data", m.config.Protocol.Name)
	}
	return nil
}

// decoder returns a function that decodes a value of type T from its canonical encoding.
func decoder[T any](m *Model) func(key string) (T, error) {
	return func(key string) (value T, err error) {
		found, err := m.codec.Decode([]byte(key))
		if err != nil {
			return value, err
		}
		value, ok := found.(T)
		if !ok {
			return value, fmt.Errorf("the checkpoint has a %T where another type is expected", found)
		}
		return value, nil
	}
}
