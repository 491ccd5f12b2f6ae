package protocols

import (
	"fmt"
	"time"

	"quorumlab/protocols/i18n"
)

// NodeID names a participant. The first is 1; 0 names nobody.
type NodeID uint16

// MaxNodeID is the highest node number in a real cluster. Higher ids belong to clients
// that are peers of a server, which assigns them from the highest down.
const MaxNodeID NodeID = 1000

// ClientID names a client session. The first is 1; 0 names nobody. Later
// sessions have higher numbers.
type ClientID uint32

// MaxClientID is the highest client number in a scenario. Higher ones belong to nodes
// that are clients of other nodes.
const MaxClientID ClientID = 1<<12 - 1

// Node is one participant of a protocol: a deterministic state machine.
//
// Step is given one Event, with the node's own clock reading, and appends
// Effects. It reads no clock, random source, file, socket or map order, and
// starts no goroutine: equal state, reading and event give equal state and
// effects, on every machine.
//
// The concrete type is a pointer to a struct of exported plain data (values, slices, maps
// and interfaces holding such), so that the packages that drive it can copy, encode,
// compare and show it without code of their own. A node never modifies what it has put
// into an effect: messages, records and commands are shared, not copied.
type Node interface {
	Step(now time.Duration, event Event, out *Effects)
}

// ContractError is what the lab panics with when a protocol breaks the contract in a way that leaves
// nothing to judge. It says what the protocol's author has to change.
type ContractError string

// Error implements error.
func (b ContractError) Error() string { return string(b) }

// As returns a node as a T, another interface that it implements: the node itself or, if
// it wraps another one (it has a method Unwrap), that one.
func As[T Node](node Node) (t T, ok bool) {
	for node != nil {
		if t, ok = node.(T); ok {
			return t, true
		}
		wrapper, wraps := node.(interface{ Unwrap() Node })
		if !wraps {
			break
		}
		node = wrapper.Unwrap()
	}
	return t, false
}

// Replica is a Node that keeps a copy of a state machine. Callers must not modify it.
type Replica interface {
	Node
	StateMachine() StateMachine
}

// Replicator is a Replica that other nodes can wrap: they have it replicate their
// requests as client 0, which is nobody.
type Replicator interface {
	Replica
	// CurrentLeader returns the node that currently orders commands, as far as this one knows,
	// and 0 if it knows of none or could not forward a command.
	CurrentLeader() NodeID
}

// ShardReplica is a Replica that keeps only a part of the keys; for others it may have a value
// or none.
type ShardReplica interface {
	Replica
	OwnsKey(key string) bool
}

// ResultCache is a Replica that remembers its answers to clients.
type ResultCache interface {
	Replica
	// CachedResult returns the result of an executed request, if it is known; over reports that
	// the request will never be executed, or its result never be known again.
	CachedResult(client ClientID, request uint64) (result Result, answered, over bool)
}

// UncommittedLog is an Answerer whose log may extend beyond what it has executed. It does not
// know whether that part is committed, and only people may decide that it is: when the
// nodes that know better are gone for good.
type UncommittedLog interface {
	ResultCache
	// UncommittedEntries returns that end of the log, in order: Carriers, the protocol's own entries,
	// and nil for entries that the node lacks. Among several nodes, the one with the
	// highest epoch has most of what was committed, and among those with the same epoch
	// the one with the longest log.
	UncommittedEntries() (log []Record, epoch uint64)
}

// Repairable is a Node that recovers from others what its disk lost. Any other node
// halts.
type Repairable interface {
	Node
	// Repaired reports whether it has recovered everything: it votes and answers like any
	// other.
	Repaired() bool
}

// Message is sent from one node to another: a struct of exported plain data.
type Message any

// Record is stored on a node's disk: a struct of exported plain data.
type Record any

// Command is a client's request to a replicated state machine. It is opaque to the
// protocol.
type Command any

// Result is what a state machine answers to a Command.
type Result any

// StateMachine is the state to which a replicated protocol applies commands. Like a Node
// it is a pointer to exported plain data, and deterministic.
type StateMachine interface {
	// Apply executes a command and returns its result.
	Apply(command Command) Result
	// Query answers a read-only command. For any other command it reports false and changes
	// nothing.
	Query(command Command) (Result, bool)
	// Snapshot returns the whole state as a record that later changes of the
	// machine do not touch.
	Snapshot() Record
	// Restore replaces the state by a snapshot's.
	Restore(snapshot Record)
}

// Timer names one timer of a node. Key distinguishes timers of one kind (by a
// transaction's number, for example).
type Timer struct {
	Name string
	Key  uint64
}

// Advisory is a Message that only helps progress, such as a vote in an election that
// selects the next candidate: no proof of safety depends on it. An explorer may limit the
// orders in which such messages arrive.
type Advisory interface{ IsAdvisory() }

// DurableClaim is a Message that is true only if something is on its sender's stable storage: a
// YES, a promise, an acceptance, an acknowledgement. Checkers verify this for every
// message sent (invariant "force-order").
type DurableClaim interface {
	// CheckDurable returns "" if the durable image supports the message, else what is missing, in
	// words.
	CheckDurable(durable Disk) i18n.Message
}

// Unless is what DurableClaim.CheckDurable returns: "" if the vow is kept, else what is missing.
func Unless(kept bool, missing string, about ...any) i18n.Message {
	if kept {
		return i18n.Message{}
	}
	return i18n.Plain(fmt.Sprintf(missing, about...))
}
