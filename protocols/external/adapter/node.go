package adapter

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/nodestate"
)

// node is the plain data that the lab copies and compares. It holds everything but the Server.
type node struct {
	// Role and Term are the arguments of the last call of Env.SetRole.
	Role string
	Term uint64
	// IsEstablished is true if the node leads, and has applied an entry of its term.
	IsEstablished bool
	// IsHalted is true if the node has refused to start.
	IsHalted bool

	// Log is the argument of the last call of Env.SetLog.
	Log nodestate.Log

	Applied  appliedState
	Sessions kv.Sessions
	// Pending holds the requests whose clients wait at this node, at most one for each client.
	Pending []pendingRequest

	// Records counts the records that were appended since the node started.
	Records uint64
	// Held holds the output that waits for the disk, in order.
	Held []heldOutput

	// LastInput holds the *input that the node has handled last.
	LastInput codec.Handle
	// Fingerprint is the hash of the Server's memory, or 0 if it has not been computed since that input.
	Fingerprint uint64
}

// heldOutput is what a node has done between a call of Env.Append and the next.
type heldOutput struct {
	// Record is the number of the record that must be durable first.
	Record  uint64
	Effects protocols.Effects
}

// earlyAuditInputs is the number of inputs after which every node is replayed once. The simulator's own
// audits are too rare for a short run, and a random election timeout shows within these inputs.
const earlyAuditInputs = 32

// Step implements protocols.Node.
func (n *node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if boot, ok := event.(protocols.Recovered); ok {
		if boot.Disk.Serial != 0 || boot.Disk.DescribeDamage() != "" {
			n.IsHalted = true // Libraries assume that a disk keeps what it has synced.
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk was replaced or is damaged"})
		}
		boot.Disk.Log = slices.Clone(boot.Disk.Log) // The event is kept, and the simulator changes the log in place.
		event = boot
	}
	if n.IsHalted {
		return
	}
	last, first := n.LastInput.Value().(*input), len(*out)
	env := last.takeEnv()
	if n.Fingerprint != 0 && n.Fingerprint != env.fingerprint() {
		panic(explainDifferentMemory(last))
	}
	env.step(n, now, event, out)
	next := &input{origin: last.origin, previous: last, number: last.number + 1, now: now, event: event, output: slices.Clone((*out)[first:])}
	if next.number != earlyAuditInputs { // Without a running Server, the next step replays and compares.
		next.running.Store(env)
	}
	n.LastInput, n.Fingerprint = codec.HandleOf(next), 0
}

// UpdateFingerprint implements protocols.OpaqueNode. It discards the running Server, because the model
// checker keeps every node, and must replay the inputs for all but one of its successors anyway.
func (n *node) UpdateFingerprint() {
	if n.Fingerprint == 0 {
		n.Fingerprint = n.LastInput.Value().(*input).takeEnv().fingerprint()
	}
}

// fingerprint returns the hash of the Server's memory, which is never 0.
func (e *Env) fingerprint() uint64 { return max(1, e.library.hasher.hashOf(e.server)) }

// StateMachine implements protocols.Replica. It returns nil while output waits for the disk, because
// the state machine may then be ahead of what the checkers have been told.
func (n *node) StateMachine() protocols.StateMachine {
	if n.IsHalted || slices.ContainsFunc(n.Held, func(h heldOutput) bool { return len(h.Effects) > 0 }) {
		return nil
	}
	return n.Sessions.Machine
}

// CachedResult implements protocols.ResultCache.
func (n *node) CachedResult(client protocols.ClientID, request uint64) (result protocols.Result, found, expired bool) {
	return n.Sessions.CachedResult(client, request)
}

// DescribeNode implements display.Describer.
func (n *node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	picture := nodestate.Picture(n.Role, n.Term, &n.Log, f)
	picture.Facts = []display.Fact{{Name: i18n.New("adapter.applied"), Value: i18n.Plain(display.Slot(n.Applied.Index))}}
	return picture
}

// EntryName implements display.EntryNamer.
func (*node) EntryName(index, term uint64) string { return fmt.Sprint(index, "@", term) }
