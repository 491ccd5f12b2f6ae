package world

import (
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/linear"
	"quorumlab/protocols"
	"quorumlab/protocols/state"
)

// Config is a world to explore.
type Config struct {
	Protocol   protocols.Protocol
	Parameters map[string]string
	Tick       time.Duration
	// Names are those of the nodes; node i+1 has Names[i].
	Names []string
	// Members are those who vote at the start, nil for all.
	Members []protocols.NodeID
	Machine func() protocols.StateMachine
	// Wrap, if not nil, wraps every node (a mutant).
	Wrap func(protocols.Node) protocols.Node
	// Shadow, if not nil, makes what follows a node that boots.
	Shadow func(protocols.NodeID) Shadow
	// Codec knows the types of the protocol, the machine, the shadows and those of Types.
	Codec   *state.Codec
	Clients []Client
	Budgets Budgets
	Limits  Limits
	// Seen is what is asked of what the clients saw; nil: nothing.
	Seen *Seen
	// AtLast asks what comes at last (liveness.go), of runs that have no end.
	// Turns: what timers are set to counts then, and the nodes' clocks tick in turn.
	AtLast, Turns bool
	// Skew is how wrong the rate of a clock may be, in parts per million (passage.go).
	Skew int64
}

// Seen judges what the clients saw.
type Seen struct {
	// Initial is what keys had before anything began.
	Initial map[string]linear.Value
	// Record fills in what an operation asks and, if it has a result, what it answered.
	Record func(op *linear.Operation, command protocols.Command, result protocols.Result)
	// Properties are all of the kind Never. Judge judges a history by each of them.
	Properties []explore.Property
	Judge      func(linear.History) []SeenVerdict
}

// SeenVerdict is what a history says of a property: how it breaks it, "" if it does not, and
// whether it could have.
type SeenVerdict struct {
	Broken string
	Tested bool
}

// Client is a client session: it asks the commands one after the other, each at
// its contacts in turn until one does not refuse.
type Client struct {
	Name     string
	Contacts []protocols.NodeID
	Commands []protocols.Command
}

// Budgets bound how often what may happen at any time happens in a run.
type Budgets struct {
	// Timers counts the timers that run out at any time, Idle those that run out
	// when nothing else can happen but a fault or a restart.
	Timers, Idle      int
	Crashes           int
	Losses            int // of disks, while their nodes are down: an empty one or a copy takes their place
	Drops, Duplicates int // of datagrams
	Breaks            int // of streams
	Expirations       int // of clients' patience
	// Cuts counts how often a node is cut off from all others, both ways. A cut
	// ends at any time.
	Cuts int
	// Ticks counts the ticks of time that pass on the nodes' clocks.
	Ticks int
	// Changes counts how often an operator asks for other members (operator.go).
	Changes int
}

// Limits leave out runs: some because they show nothing that others do not, some
// to bound what is explored.
type Limits struct {
	// Before is what happens before exploration begins, in order (start.go); nil: it
	// begins with every order of booting.
	Before []Act
	// PromptDisks: a disk completes what it was given before its node is given
	// anything else, if the node does not crash first. That is a bound.
	PromptDisks bool
	// PromptCalls: no time passes between a client and the node that it asks.
	PromptCalls bool
	// PromptHints: what is protocols.Advisory arrives before anything else happens
	// but a fault, a restart or a timer; of several, in one order. That is a bound.
	// With AllHints so does every message: what is left to explore is when timers fire and faults strike.
	PromptHints, AllHints bool
	// Fires, unless empty, are the names of the timers that run out; the others do not.
	// That is a bound.
	Fires []string
	// Power: a crash may take the machine with it, and what it has not sent yet (power.go).
	Power bool
	// Deathly: a node that crashed stays down.
	Deathly bool
	// Effectless datagrams, those that would change nothing and answer nothing,
	// are not delivered, as long as that is so.
	Effectless bool
}

// BudgetMax is the most that a budget can be, TicksMax that of Ticks and
// ExpirationsMax that of Expirations.
const (
	BudgetMax      = 15
	TicksMax       = ticksMax
	ExpirationsMax = expirationsMax
)

// Types returns a zero value of each type that the codec must know beside the
// protocol's, the machine's and the simulator's.
func Types() []any { return []any{&content{}, &Observation{}} }
