package nodes

import (
	"errors"
	"fmt"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// Config describes the cluster to explore, its clients, and the bounds of the search.
type Config struct {
	// Setup describes the nodes. Its Links and Clients must be empty, because Protocol.Links and the
	// field Clients below take their place. Tick is also the amount by which the clocks advance whenever
	// the search lets time pass. Codec must also know the types of the specifications, and those that
	// this package's function Types returns.
	sim.Setup
	// NewSpec, if not nil, creates the abstract specification against which a node's steps are
	// checked. It is called whenever a node boots.
	NewSpec func(protocols.NodeID) Spec
	// SpecProperty is the name under which a deviation from that specification is reported.
	SpecProperty string
	// CheckStepRules runs the observers that check each step of a node (package steprule).
	CheckStepRules bool
	// Clients lists the clients and their commands. It must be empty if Prefix is set.
	Clients []Client
	// Start says in which cluster state the search starts, such as just after boot. It is ignored
	// if Prefix is set.
	Start Start
	// Prefix, if not nil, is a simulated run whose final state is the start of the search.
	Prefix *Prefix
	// Budgets limit how often each kind of fault or timeout occurs in a run.
	Budgets Budgets
	// Limits make the search smaller by leaving out some orders of events.
	Limits Limits
	// History holds the checks of the client history. If it is nil, the history is not checked.
	History *HistoryChecks
	// Suffixes configures the checks of properties that depend on time. For these, the simulator
	// takes over from a state that the search has reached, and runs the rest of the scenario. They
	// require Prefix. The zero value means no such checks.
	Suffixes Suffixes
	// CheckLiveness enables a check of every fair infinite run. In an atomic commit protocol, all
	// participants must eventually decide. In other protocols, all clients must eventually be
	// served.
	CheckLiveness bool
	// RoundRobinClocks makes the nodes' clocks tick in turn during a liveness check, so that timers
	// fire in the order of their durations.
	RoundRobinClocks bool
	// Skew is the largest error in the rate of a clock, in parts per million.
	Skew int64
}

// HistoryChecks describes how the client history is checked in each state.
type HistoryChecks struct {
	// Promises names what the protocol promises beyond the default, whether or not a search can check it.
	Promises []string
	// Initial holds the values that the keys have before the first operation.
	Initial map[string]history.Value
	// Record fills in an operation's request from a command and, unless result is nil, its response.
	Record func(op *history.Operation, command protocols.Command, result protocols.Result)
	// Properties lists the consistency models to check. Each must be a safety property.
	Properties []explore.Property
	// Check returns one verdict for each element of Properties, in the same order.
	Check func(*sim.Setup, history.History) []HistoryVerdict
}

// HistoryVerdict is the result of checking one client history against one consistency model.
type HistoryVerdict struct {
	// Violation explains how the history violates the model. It is zero if the history conforms.
	Violation i18n.Message
	// Exercised is true if the history has an operation that could have violated the model.
	Exercised bool
}

// Client is a client session that issues its commands one after the other.
type Client struct {
	// Name is the client's name in counterexamples.
	Name string
	// Contacts lists the nodes that the client tries for each command, in order, until one accepts.
	Contacts []protocols.NodeID
	// Commands lists the commands that the client issues.
	Commands []protocols.Command

	// id is the ID by which the nodes know the client.
	id protocols.ClientID
	// earlierRequests is the number of requests that the client made before Commands[0], in the
	// simulated run that precedes the search.
	earlierRequests int
	// invokedAtStart is how many of Commands the client had already invoked when the search began.
	invokedAtStart int
}

// Budgets bound the search by limiting how often each kind of fault or timeout occurs in one run.
// Each budget is between 0 and MaxBudget, unless its comment names another limit.
type Budgets struct {
	// Timers is the total number of timer expirations that may happen at arbitrary points of a run.
	Timers int
	// IdleTimers is the number of additional timers that may fire while the cluster is idle, that
	// is, while no message, fsync or client can make progress.
	IdleTimers int
	// Crashes is the number of node crashes.
	Crashes int
	// DiskLosses is the number of restarts with an empty disk or with an older copy of the disk.
	DiskLosses int
	// DamagedRecords is the number of restarts at which a node cannot read one record of its log.
	DamagedRecords int
	// Edits is the number of nodes that are upgraded: restarted with a newer software version and a
	// changed configuration.
	Edits int
	// Drops is the number of lost datagrams.
	Drops int
	// Duplicates is the number of duplicated datagrams.
	Duplicates int
	// Breaks is the number of times that a TCP-like connection breaks.
	Breaks int
	// ClientTimeouts is the number of times that a client stops waiting, at most MaxClientTimeouts.
	ClientTimeouts int
	// Partitions is the number of times that one node is cut off from all others.
	Partitions int
	// Ticks is the number of ticks that pass on the nodes' clocks, at most MaxTicks.
	Ticks int
	// MembershipChanges is the number of requests to add or remove one member.
	MembershipChanges int
}

// Limits holds the options that make a search smaller by leaving out some orders of events.
// InstantCalls and SkipNoOpDatagrams never cause the search to miss a violation, but the other
// options may.
type Limits struct {
	// BlockOnFsync gives a node no input while its fsync is running. The node may still crash.
	BlockOnFsync bool
	// InstantCalls delivers the requests of clients, and the replies to them, without delay.
	InstantCalls bool
	// AdvisoryFirst delivers protocols.Advisory messages, such as votes in an election, in one fixed
	// order and before any other message. Only a fault, a restart or a timer can come between them.
	AdvisoryFirst bool
	// FixedDeliveryOrder delivers all messages in one fixed order, so that only the timing of
	// faults and timers is explored.
	FixedDeliveryOrder bool
	// TimerNames, if not empty, lists the only timers that may fire.
	TimerNames []string
	// PowerLoss lets a crash lose the last messages that the node sent on each stream.
	PowerLoss bool
	// NoRestarts keeps a crashed node down.
	NoRestarts bool
	// SkipNoOpDatagrams leaves a datagram in flight for as long as its delivery would have no effect.
	SkipNoOpDatagrams bool
	// Uncounted allows any number of the timers, drops and crashes whose budgets are positive. A datagram to a node that
	// is down is lost, and with BlockOnFsync no crash interrupts an fsync. Such a model is infinite; it is for a
	// Driver, whose user counts the events.
	Uncounted bool
}

// The largest values that the limits on faults, ticks and timeouts in Budgets may have.
const (
	// MaxBudget is the largest value for each field of Budgets other than Ticks and ClientTimeouts.
	MaxBudget = 1<<budgetBits - 1
	// MaxTicks is the largest number of clock ticks that a search can allow in one run.
	MaxTicks = 255
	// MaxClientTimeouts is the largest number of client timeouts that a search can allow in one
	// run.
	MaxClientTimeouts = maxLateRequests
)

// validate returns an error if the cluster size or a limit on faults is out of range, or if a
// network fault does not suit the protocol's links (streams or datagrams).
func (c *Config) validate() error {
	b := &c.Budgets
	for _, budget := range []int{b.Timers, b.IdleTimers, b.Crashes, b.DiskLosses, b.DamagedRecords, b.Edits, b.Drops, b.Duplicates, b.Breaks, b.ClientTimeouts, b.Partitions, b.MembershipChanges} {
		if budget < 0 || budget > MaxBudget {
			return fmt.Errorf("a budget is %d, but must be between 0 and %d", budget, MaxBudget)
		}
	}
	switch {
	case len(c.Names) > maxClusterSize || len(c.Names) > maxIsolatedNode && b.Partitions > 0:
		return fmt.Errorf("%d nodes are too many to explore; the limit is %d, or %d with cuts", len(c.Names), maxClusterSize, maxIsolatedNode)
	case b.Ticks < 0 || b.Ticks > MaxTicks:
		return fmt.Errorf("the budget of ticks is %d, but must be between 0 and %d", b.Ticks, MaxTicks)
	case c.Skew < 0 || c.Skew > million:
		return fmt.Errorf("the clock skew is %d ppm, but must be between 0 and %d", c.Skew, million)
	case b.ClientTimeouts > MaxClientTimeouts:
		return fmt.Errorf("the budget of client timeouts is %d, but must be at most %d", b.ClientTimeouts, MaxClientTimeouts)
	case c.Protocol.Links == protocols.Stream && b.Drops+b.Duplicates > 0:
		return errors.New("streams neither drop nor duplicate messages; use breaks instead")
	case c.Protocol.Links == protocols.Datagram && b.Breaks > 0:
		return errors.New("datagram links have no connections to break; use drops instead")
	}
	return nil
}

// maxClusterSize is the largest number of nodes that the model's bit sets and cache keys can hold.
const maxClusterSize = maxInputPeer

// Types returns this package's types that occur in encoded states. The caller must register them
// with the codec that it passes in Config.
func Types() protocols.Types { return codec.ByGoName(&nodeState{}, &observation{}) }
