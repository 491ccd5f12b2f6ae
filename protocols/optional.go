package protocols

import (
	"reflect"
	"time"

	"quorumlab/protocols/i18n"
)

// This file holds the optional interfaces of nodes, messages, commands and the values of notes.
// A protocol works without any of them; each one enables further checks or features.

// As returns node as the optional interface T. If node does not implement T but has a method
// Unwrap() Node, As tries the wrapped node, as errors.As does.
func As[T Node](node Node) (t T, ok bool) {
	for node != nil {
		t, ok = node.(T)
		if ok {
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

// Replica is a Node that keeps a copy of a state machine. The checkers compare the copies, and the
// interactive debugger shows them.
type Replica interface {
	Node
	// StateMachine returns the node's copy of the state machine, which the caller must not modify.
	StateMachine() StateMachine
}

// Replicator is a consensus node that a service, such as the ZooKeeper server, can embed in order
// to replicate its commands. The service submits them under client ID 0, which means "no session":
// a command that is submitted twice is executed twice.
type Replicator interface {
	Replica
	// CurrentLeader returns the leader as far as this node knows. It returns 0 if the node knows
	// no leader or cannot forward commands to it.
	CurrentLeader() NodeID
}

// Sealable is a Replicator that can recover its state machine after a restart without the other nodes, if
// its log has not grown since it was sealed.
type Sealable interface {
	Replicator
	// SealLog records on disk that the whole log is committed. It does nothing if that is recorded already,
	// or if an entry is not applied or not durable yet. The caller must know that the state machine is no
	// older than it has been at any time, also before a restart.
	SealLog(out *Effects)
	// IsSealed, called right after Recovered, reports whether the node has found its log sealed. Its state
	// machine then has all that it had ever applied, and nothing uncommitted.
	IsSealed() bool
}

// ShardReplica is a Replica that stores only some of the keys.
type ShardReplica interface {
	Replica
	// OwnsKey reports whether the node is responsible for the key. The checkers ignore the node's
	// value for any other key.
	OwnsKey(key string) bool
}

// ResultCache is a Replica that remembers the results of clients' requests.
type ResultCache interface {
	Replica
	// CachedResult looks up the result of a request, given the client's ID and the client's
	// sequence number for the request. found is true if the cache has the result. expired is true
	// if the request will never be executed, or if its result has been discarded.
	CachedResult(client ClientID, request uint64) (result Result, found, expired bool)
}

// UncommittedLog is a node that exposes the log entries that it has not yet applied, and that may
// or may not be committed. An operator can include these entries in a backup when the other nodes'
// disks are permanently lost.
type UncommittedLog interface {
	ResultCache
	// UncommittedEntries returns the unapplied log entries in order, and the epoch of the log. An
	// entry is a client's request, an internal entry of the protocol, or nil if the node lacks it.
	// The most complete log among several is the one with the highest epoch, and then the longest,
	// unless it is a MergeableLog.
	UncommittedEntries() (log []Record, epoch uint64)
}

// MatchingLog is an UncommittedLog with Raft's property of log matching: two logs that share an entry also share
// all earlier ones. So one log can supply the entries that another has lost.
type MatchingLog interface {
	UncommittedLog
	// EntryIDs returns the ID of the last applied entry, and then one for each of UncommittedEntries. For one that is nil it is zero, unless the log shows it.
	EntryIDs() []EntryID
}

// EntryID identifies an entry of a MatchingLog.
type EntryID struct {
	// Epoch is the epoch or term in which the entry was created.
	Epoch uint64
	// Index grows within an epoch.
	Index uint64
}

// MergeableLog is an UncommittedLog whose entries are chosen one by one, so that each of several
// logs may have committed entries that the others lack.
type MergeableLog interface {
	UncommittedLog
	// MergeLog adopts those entries of another node of the same protocol that may have been committed
	// in place of its own. It reports false, and does nothing, if the other node has applied more.
	// Afterwards the node must only be read.
	MergeLog(other MergeableLog) bool
}

// Repairable is a Node that can fetch from its peers the data that its disk has lost. A node
// without this capability halts when its disk is damaged.
type Repairable interface {
	Node
	// Repaired reports whether the node has recovered all data, and votes and serves again.
	Repaired() bool
}

// FileSystemNode is a Node that stores files in place of records, as an external program does. It
// keeps track of its unsynced changes itself, and emits a Persist only to wait for an fsync.
type FileSystemNode interface {
	Node
	// HasFiles reports whether the node has a file system. If not, it counts as an ordinary node.
	HasFiles() bool
	// UnsyncedChanges returns the number of changes that a power failure may lose.
	UnsyncedChanges() int
	// FilesAfterCrash returns what the node finds in Disk.Meta at its next start. The fsyncs up to
	// the mark synced complete just before the crash. If power is true, the oldest keep unsynced
	// changes survive, and the others are lost or, if torn is true, partly lost. If only the process
	// dies, all survive.
	FilesAfterCrash(synced uint64, power bool, keep int, torn bool) Record
}

// Preemptible is a Node that runs goroutines, as an external program may.
type Preemptible interface {
	Node
	// Preempt makes its goroutines pause as p says, from the next step on.
	Preempt(p Preemption)
}

// Preemption says where and for how long goroutines pause. With the zero value they never do.
type Preemption struct {
	// Lines holds the only lines of source at which they may pause, separated by newlines, or is "" for all.
	Lines string `json:"lines,omitzero"`
	// Share is the share of those lines that the seed selects, in parts per million.
	Share uint32 `json:"share,omitzero"`
	// Chance is the probability that a goroutine pauses at a selected line, in parts per million.
	Chance uint32 `json:"chance,omitzero"`
	// Longest is the length of the longest pause.
	Longest time.Duration `json:"longest,omitzero"`
}

// OpaqueNode is a Node that keeps part of its state behind a codec.Handle, as a library does in package
// adapter. A copy of it takes its first step slowly, and it cannot be decoded.
type OpaqueNode interface {
	Node
	// UpdateFingerprint stores a hash of the hidden state in the node's plain data. The model checker
	// calls it before it compares nodes. A second call before the next step must write nothing.
	UpdateFingerprint()
}

// OpaqueMessage is a Message whose Go type serves for many types of message, such as encoded bytes.
// Lab.Messages must hold a value of each of those.
type OpaqueMessage interface {
	// MessageType returns the name by which scenarios refer to the type of this message.
	MessageType() string
	// Describe returns the message in one line. To a scenario, that is its only field, "Description".
	Describe() string
}

// MessageType returns the name by which scenarios refer to the type of a message, or "" for nil.
func MessageType(message Message) string {
	switch m := message.(type) {
	case nil:
		return ""
	case OpaqueMessage:
		return m.MessageType()
	}
	return reflect.TypeOf(message).Name()
}

// DurableClaim is a Message that claims that something is on its sender's stable storage, such as a
// YES vote, a promise or an acknowledgement. Whenever such a message is sent, the checker verifies
// that the data has really been synced (the invariant "force-order").
type DurableClaim interface {
	// CheckDurable returns an empty message if durable, the synced content of the sender's disk,
	// holds what the message claims. Otherwise it describes what is missing.
	CheckDurable(durable Disk) i18n.Message
}

// Advisory is a Message that affects only liveness, such as a hint about which node should become
// the next candidate. The model checker may explore fewer delivery orders for such messages.
type Advisory interface {
	// IsAdvisory is a marker method and is never called.
	IsAdvisory()
}

// Handshake is a Message with which an application asks a server for a connection, or with which the server
// accepts or finally refuses it. A healthy server must answer some of those that it gets (the property
// "liveness").
type Handshake interface {
	// IsHandshake is a marker method and is never called.
	IsHandshake()
}

// Sized is a Command that can estimate its size. Protocols use the size to limit batches, and
// treat other commands as small.
type Sized interface {
	// Size returns the approximate length of the encoded command in bytes.
	Size() int
}

// Refusable is a client's first message on a connection. A real server closes that while its node has not started, and a
// simulated one answers with the refusal instead.
type Refusable interface {
	// Refusal returns the message that tells the client to connect again.
	Refusal() Message
}

// ClientRequest is implemented by values that originate from a client's request, such as a log
// entry that holds a write. It lets the checkers match what a node has logged or applied to an
// operation in the clients' history.
type ClientRequest interface {
	// Origin returns the client's ID and the client's sequence number for the request.
	Origin() (ClientID, uint64)
}

// CommandCarrier is a value, such as a log entry, that holds a client's command as well as the
// identity of the request. When such a value is committed, a node applies the command, unless it
// has executed the same request before.
type CommandCarrier interface {
	ClientRequest
	// ClientCommand returns the state machine command that the client requested.
	ClientCommand() Command
}
