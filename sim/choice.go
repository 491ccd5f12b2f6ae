package sim

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
)

// Kind is the kind of a Choice.
type Kind uint8

// The kinds of choice. Each lists the fields of Choice that it uses.
const (
	// Deliver takes packet ID off the link Node→Peer and gives it to Peer.
	// On a stream ID is that of the oldest packet in flight.
	Deliver Kind = iota + 1
	// Drop loses packet ID of the link Node→Peer: a datagram, or what is left of a broken stream.
	Drop
	// Duplicate copies packet ID of the datagram link Node→Peer.
	Duplicate
	// Corrupt flips bits of packet ID of the link Node→Peer. On delivery the receiver's
	// checksum detects it: a datagram is discarded, a stream breaks.
	Corrupt
	// Break breaks the stream between Node and Peer. Of the packets in flight, Keep on
	// Node→Peer and ID on Peer→Node still arrive.
	Break
	// Fire fires the timer that Node armed as number ID.
	Fire
	// Sync completes the force (fsync) under way on Node's disk.
	Sync
	// FailSync fails the force in progress on Node's disk, which stops the node. Keep of
	// the unforced writes reach the disk anyway. ID is as for Crash.
	FailSync
	// Crash stops Node. Keep of its unforced writes are on the disk. ID is Torn if the
	// next one was being written and is torn, Unsaved if a redundant snapshot that
	// was being written is lost, or the sum of both.
	Crash
	// Restart boots Node from its disk, unless that is another node's.
	Restart
	// Pause stops Node from handling events; Resume lets it continue.
	Pause
	Resume
	// Invoke lets Client start the next operation of its script.
	Invoke
	// Arrive lets call ID of a client, or the answer to it, arrive.
	Arrive
	// Expire makes Client stop waiting for the answer to call ID.
	Expire
	// Lose loses call ID of a client, or the answer to it, on the way.
	Lose
)

// What ID says of a Crash.
const (
	Torn    = 1
	Unsaved = 2
)

var kindNames = [...]string{
	Deliver: "deliver", Drop: "drop", Duplicate: "duplicate", Corrupt: "corrupt", Break: "break",
	Fire: "fire", Sync: "sync", FailSync: "fail-sync", Crash: "crash", Restart: "restart",
	Pause: "pause", Resume: "resume", Invoke: "invoke", Arrive: "arrive", Expire: "expire",
	Lose: "lose",
}

// String returns the kind's name as it appears in traces.
func (k Kind) String() string {
	if int(k) < len(kindNames) && kindNames[k] != "" {
		return kindNames[k]
	}
	return "none"
}

// MarshalText gives the kind's name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText reads the kind's name.
func (k *Kind) UnmarshalText(text []byte) error {
	at := slices.Index(kindNames[:], string(text))
	if at < 1 {
		return fmt.Errorf("no choice %q", text)
	}
	*k = Kind(at)
	return nil
}

// Choice is one thing that may happen next in a world. It is small, plain and
// comparable: schedulers keep many of them.
type Choice struct {
	Kind   Kind               `json:"kind"`
	Node   protocols.NodeID   `json:"node,omitzero"`
	Peer   protocols.NodeID   `json:"peer,omitzero"`
	Keep   uint32             `json:"keep,omitzero"`
	Client protocols.ClientID `json:"client,omitzero"`
	ID     uint64             `json:"id,omitzero"`
}

// Step describes what applying one choice or fault did. A caller may reuse a Step: the
// slices are emptied, not reallocated.
type Step struct {
	// Number counts the steps of a run, from 1. Time is the true virtual
	// time. Both are the scheduler's.
	Number uint64
	Time   time.Duration
	// Choice is what was applied; its Kind is 0 if it was a Fault.
	Choice Choice
	Fault  *Fault
	// Done is true if the choice was enabled: something changed.
	Done bool
	// Node is the node that handled Event, at its own clock reading Clock,
	// with Effects; 0 if none did.
	Node    protocols.NodeID
	Clock   time.Duration
	Event   protocols.Event
	Effects protocols.Effects
	// Stopped is the node that went down in this step, or failed to boot; 0 if none.
	Stopped protocols.NodeID
	// Refusal says why it did not boot.
	Refusal string
	// Lost counts messages that this step lost: dropped, cut off, corrupted
	// or sent to a node that is down.
	Lost int
	// Client is what a client saw.
	Client ClientStep
	// What the step started; the scheduler picks the times.
	Sent  []Flight
	Armed []Armed
	Calls []uint64
	// Syncing: a force began on Node's disk.
	Syncing bool
	// Words describes an event outside any world: in the run of a model without nodes, or
	// at a client of real nodes. The simulator leaves it empty.
	Words string
}

// Flight is a packet in flight on the link From→To.
type Flight struct {
	From, To protocols.NodeID
	ID       uint64
	// Marker: it is not a message but a notice that the stream broke.
	Marker bool
}

// Armed is a timer that is set: the ID'th of all timers that Node ever set.
type Armed struct {
	Node     protocols.NodeID
	ID       uint64
	Timer    protocols.Timer
	Min, Max time.Duration // on the node's own clock, from Set
	Set      time.Duration
}

// reset makes it a step that did nothing; Number and Time stay. It runs before each step,
// and replacing the whole struct costs several times as much as emptying it.
func (s *Step) reset() {
	s.Choice, s.Fault, s.Done = Choice{}, nil, false
	s.Node, s.Clock, s.Event, s.Effects = 0, 0, nil, s.Effects[:0]
	s.Stopped, s.Refusal, s.Lost, s.Syncing = 0, "", 0, false
	if s.Client.Client != 0 {
		s.Client = ClientStep{}
	}
	s.Sent, s.Armed, s.Calls = s.Sent[:0], s.Armed[:0], s.Calls[:0]
}
