package protocols

import "time"

// NodeID identifies a node of a cluster. IDs start at 1, and 0 means no node.
type NodeID uint16

// MaxNodeID is the highest node ID in a real cluster. A server gives the IDs above it to the
// connections of ZooKeeper clients, so that the protocol can address those clients like other
// nodes.
const MaxNodeID NodeID = 1000

// ClientID identifies a client session. IDs start at 1, and 0 means no client. A later session has
// a higher ID.
type ClientID uint32

// MaxClientID is the highest ID of an ordinary simulated client. The IDs above it belong to nodes
// that act as clients of other nodes.
const MaxClientID ClientID = 1<<12 - 1

// Node is one participant in a protocol, written as a deterministic state machine. Step processes
// one event and appends the resulting effects to out. now is the reading of the node's own clock.
//
// Step must not read a clock, a random source, a file or a socket, depend on the order of a map, or
// start a goroutine: the same state, time and event must give the same new state and effects on
// every machine.
//
// The concrete type must be a pointer to a struct of exported plain data (see package codec), so
// that the simulator and the model checker can copy, encode, compare and show it. Messages, records
// and commands are shared and not copied, so a node must not modify a value after putting it into
// an effect.
type Node interface {
	Step(now time.Duration, event Event, out *Effects)
}

// ContractError is the panic value for a protocol implementation that breaks the rules of this
// package so that a run cannot continue. Its text tells the protocol's author what to change.
type ContractError string

// Error implements error.
func (e ContractError) Error() string { return string(e) }

// AssertionError is the panic value of a failed Assert. Its text is the invariant that does not hold.
type AssertionError string

// Error implements error.
func (e AssertionError) Error() string { return "assertion failed: " + string(e) }

// Assert panics with an AssertionError unless holds is true. The driver then stops the node, and performs
// no effect of the current step. An assertion is about the node's own state: whatever a client or a peer
// sends must be validated before it can reach one.
func Assert(holds bool, invariant string) {
	if !holds {
		panic(AssertionError(invariant))
	}
}

// NondeterminismError is the panic value of a node that has found that the same input gave it two
// different results. Its text describes both.
type NondeterminismError string

// Error implements error.
func (e NondeterminismError) Error() string { return string(e) }

// Message is a value that one node sends to another. It must be a struct of exported plain data.
type Message any

// Record is a value that a node stores on its disk. It must be a struct of exported plain data.
type Record any

// Command is a client's request to a replicated state machine. It is opaque to the
// protocol.
type Command any

// Result is a state machine's answer to a Command.
type Result any

// StateMachine is the state to which a replicated protocol applies commands. Like a Node, it is
// deterministic and is a pointer to exported plain data.
type StateMachine interface {
	// Apply executes a command and returns its result.
	Apply(command Command) Result
	// Query answers a read-only command. For any other command it reports false and changes
	// nothing.
	Query(command Command) (Result, bool)
	// Snapshot returns the whole state as a record, which later commands do not modify.
	Snapshot() Record
	// Restore replaces the state with that of a snapshot.
	Restore(snapshot Record)
}

// Timer identifies one timer of a node.
type Timer struct {
	// Name says what the timer is for, such as "election".
	Name string
	// Key distinguishes timers with the same name, for example by a transaction's number.
	Key uint64
}
