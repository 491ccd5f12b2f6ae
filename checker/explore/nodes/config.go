package nodes

import (
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Config is a world to explore.
type Config struct {
	Protocol   protocols.Protocol
	Parameters map[string]string
	Tick       time.Duration
	// Names are those of the nodes; node i+1 has Names[i].
	Names []string
	// Members are the initial voters, nil for all.
	Members []protocols.NodeID
	Machine func() protocols.StateMachine
	// Wrap, if not nil, wraps every node (a mutant).
	Wrap func(protocols.Node) protocols.Node
	// Trusting is that of the mutant (protocols.Mutant.SkipConfigCheck).
	Trusting bool
	// Shadow, if not nil, creates the shadow of a booting node.
	Shadow func(protocols.NodeID) Shadow
	// Codec knows the types of the protocol, the machine, the shadows and those of Types.
	Codec   *codec.Codec
	Clients []Client
	Budgets Budgets
	Limits  Limits
	// Seen holds the checks on client histories; nil means none.
	Seen *Seen
	// Ending holds the checks on whole runs; its zero value means none.
	Ending Ending
	// AtLast checks liveness (liveness.go) on infinite runs. Turns: timer durations then
	// count, and the nodes' clocks tick in turn.
	AtLast, Turns bool
	// Skew is how wrong the rate of a clock may be, in parts per million (passage.go).
	Skew int64
}

// Seen judges what the clients saw.
type Seen struct {
	// Initial holds the keys' initial values.
	Initial map[string]history.Value
	// Record fills in what an operation asks and, if it has a result, what it answered.
	Record func(op *history.Operation, command protocols.Command, result protocols.Result)
	// Properties are all of the kind Never. Judge judges a history by each of them.
	Properties []explore.Property
	Judge      func(history.History) []SeenVerdict
}

// SeenVerdict is a history's verdict on a property: how it violates it ("" if it does not),
// and whether it could have.
type SeenVerdict struct {
	Broken string
	Tested bool
}

// Client is a client session: it issues the commands one after the other, trying its
// contacts in turn until one does not refuse.
type Client struct {
	Name     string
	Contacts []protocols.NodeID
	Commands []protocols.Command
}

// Budgets bound how often the events that are possible at any time occur in a run.
type Budgets struct {
	// Timers counts the timers that run out at any time, Idle those that run out
	// when nothing else can happen but a fault or a restart.
	Timers, Idle      int
	Crashes           int
	Losses            int // of disks, while their nodes are down: an empty one or a copy takes their place
	Edits             int // of configurations, with an upgrade, while their nodes are down (operator.go)
	Drops, Duplicates int // of datagrams
	Breaks            int // of streams
	Expirations       int // of clients' patience
	// Cuts counts how often a node is cut off from all others, both ways. A cut
	// ends at any time.
	Cuts int
	// Ticks counts the ticks of time that pass on the nodes' clocks.
	Ticks int
	// Changes counts an operator's requests to change the membership (operator.go).
	Changes int
}

// Limits omit runs: some because they show nothing new, some to bound the exploration.
type Limits struct {
	// Before is what happens before exploration begins, in order (start.go); nil: it
	// begins with every order of booting.
	Before []Act
	// PromptDisks: a disk completes what it was given before its node is given
	// anything else, if the node does not crash first. That is a bound.
	PromptDisks bool
	// PromptCalls: no time passes between a client and the node that it asks.
	PromptCalls bool
	// PromptHints: protocols.Advisory messages arrive before anything else happens except a fault,
	// a restart or a timer; several arrive in one fixed order. This is a bound. AllHints does the
	// same for every message, leaving only the timing of timers and faults to explore.
	PromptHints, AllHints bool
	// Fires, unless empty, are the names of the timers that run out; the others do not.
	// That is a bound.
	Fires []string
	// Power: a crash may take down the machine, losing its unsent messages (power.go).
	Power bool
	// Deathly: a node that crashed stays down.
	Deathly bool
	// Effectless datagrams are not delivered as long as they would change nothing and cause
	// no reply.
	Effectless bool
}

// BudgetMax is the maximum of a budget, TicksMax that of Ticks and ExpirationsMax that of
// Expirations.
const (
	BudgetMax      = 15
	TicksMax       = ticksMax
	ExpirationsMax = expirationsMax
)

// Types returns a zero value of each type that the codec must know beside the
// protocol's, the machine's and the simulator's.
func Types() protocols.Types { return codec.ByGoName(&content{}, &Observation{}) }
