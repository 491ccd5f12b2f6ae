package sim

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
)

// Kind is the type of an event that the simulator can make happen next, such as a packet's
// delivery, the firing of a timer or a crash.
type Kind uint8

// These are the kinds of event that can happen next in a simulation. A Choice describes one such
// event, and each comment names the fields of Choice that the kind uses.
const (
	// Deliver passes the packet Choice.ID, sent by Choice.Node, to its receiver Choice.Peer. On a
	// TCP-like link, it must be the oldest packet in flight.
	Deliver Kind = iota + 1
	// Drop loses the packet Choice.ID on its way from Choice.Node to Choice.Peer. On a TCP-like
	// link this is possible only after the connection has broken, and loses its remaining messages
	// too.
	Drop
	// Duplicate copies the packet Choice.ID on the UDP-like link from Choice.Node to Choice.Peer.
	Duplicate
	// Corrupt flips bits of the packet Choice.ID on its way from Choice.Node to Choice.Peer. The
	// receiver detects that on delivery: a datagram is discarded, and a TCP-like connection breaks.
	Corrupt
	// Break breaks the TCP-like connection between Choice.Node and Choice.Peer. Of the packets in
	// flight, Choice.Keep still reach Peer, and Choice.ID (used as a count) still reach Node.
	Break
	// Fire fires the timer Choice.ID of Choice.Node.
	Fire
	// Sync completes the fsync in progress on the disk of Choice.Node.
	Sync
	// FailSync makes the fsync in progress at Choice.Node fail, which stops the node. Its first
	// Choice.Keep unsynced writes still reach the disk. Choice.ID is 0 or the flag SnapshotLost.
	// A node with a file system handles protocols.SyncFailed instead, and a Crash follows.
	FailSync
	// Crash stops Choice.Node. Its first Choice.Keep unsynced writes still reach the disk.
	// Choice.ID holds flags such as Torn and SnapshotLost.
	Crash
	// Restart starts Choice.Node from its disk.
	Restart
	// Pause stops Choice.Node from handling events, like SIGSTOP.
	Pause
	// Resume lets the paused node Choice.Node handle events again.
	Resume
	// Invoke lets Choice.Client start the next of its planned operations.
	Invoke
	// Arrive delivers a client's request to its node, or the node's reply to the client. Choice.ID
	// identifies the request.
	Arrive
	// Expire makes the request Choice.ID of Choice.Client time out.
	Expire
	// Lose drops the client request Choice.ID in transit, or the reply to it.
	Lose
	// Trickle tells Choice.Peer that more bytes of the packet Choice.ID from Choice.Node have arrived, within
	// the last Choice.Keep milliseconds.
	Trickle
)

// These flags describe what a simulated crash or failed fsync does to the disk. The event that
// describes the crash holds their sum in its field Choice.ID.
const (
	// Torn means that the first write that the crash loses was partly written.
	Torn = 1
	// SnapshotLost means that the snapshot that was being written in the background is lost.
	SnapshotLost = 2
	// PowerLost means that the machine loses power. Only a node with a file system has this flag,
	// and loses nothing without it.
	PowerLost = 4
	// SyncCompleted means that the fsync in progress completes just before the crash. Only a node
	// with a file system has this flag.
	SyncCompleted = 8
)

// kindNames holds the name under which each kind of simulated event, such as a delivery or a crash,
// appears in trace files.
var kindNames = [...]string{
	Deliver: "deliver", Drop: "drop", Duplicate: "duplicate", Corrupt: "corrupt", Break: "break",
	Fire: "fire", Sync: "sync", FailSync: "fail-sync", Crash: "crash", Restart: "restart",
	Pause: "pause", Resume: "resume", Invoke: "invoke", Arrive: "arrive", Expire: "expire",
	Lose: "lose", Trickle: "trickle",
}

// String returns the name under which this kind of simulated event appears in trace files.
func (k Kind) String() string {
	if int(k) < len(kindNames) && kindNames[k] != "" {
		return kindNames[k]
	}
	return "none"
}

// MarshalText implements encoding.TextMarshaler with the kind's name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (k *Kind) UnmarshalText(text []byte) error {
	at := slices.Index(kindNames[:], string(text))
	if at < 1 {
		return fmt.Errorf("no choice %q", text)
	}
	*k = Kind(at)
	return nil
}

// Choice is one thing that can happen next in the simulated system, such as the delivery of a
// packet. It is small and comparable, because schedulers keep many of them.
type Choice struct {
	// Kind says what happens, and which of the other fields are used.
	Kind Kind `json:"kind"`
	// Node is the affected node, or the sender on a link.
	Node protocols.NodeID `json:"node,omitzero"`
	// Peer is the receiver on a link.
	Peer protocols.NodeID `json:"peer,omitzero"`
	// Keep is the number of unsynced writes that survive a crash, or of packets in flight that
	// survive a broken connection.
	Keep uint32 `json:"keep,omitzero"`
	// Client is the affected client.
	Client protocols.ClientID `json:"client,omitzero"`
	// ID identifies the affected packet, timer or client request. If Kind is Break (a connection
	// breaks), Crash or FailSync (an fsync fails), ID instead holds a count or flags, as the
	// comment on that kind explains.
	ID uint64 `json:"id,omitzero"`
}

// Step records what happened in one step of a simulation, that is, when one event happened or one
// fault was injected. A caller may reuse a Step, whose slices are then overwritten.
type Step struct {
	// Number counts the steps of a run from 1. The scheduler sets it.
	Number uint64
	// Time is the simulated time of the step. The scheduler sets it.
	Time time.Duration
	// Choice is the event that the scheduler chose for this step. It is zero if the step injects a
	// fault instead.
	Choice Choice
	// Fault is the fault that was injected, or nil.
	Fault *Fault
	// Done is true if the chosen event was possible and has happened. Otherwise nothing has
	// changed.
	Done bool
	// Node is the node that handled Event, or 0 if no node was involved.
	Node protocols.NodeID
	// Clock is the reading of the local clock of the node that handled Event.
	Clock time.Duration
	// Event is the event that Node handled.
	Event protocols.Event
	// Effects holds the node's outputs in response to Event, such as messages to send and disk
	// writes.
	Effects protocols.Effects
	// Stopped is the node that crashed or refused to start in this step, or 0.
	Stopped protocols.NodeID
	// Refusal explains why the node Stopped refused to start. It is "" in all other steps.
	Refusal string
	// Lost counts the messages that were lost in this step, for any reason.
	Lost int
	// Released counts the held messages that a ReleaseLinks fault lets arrive. Traces omit it.
	Released int
	// Client is what a client did or observed in this step.
	Client ClientStep
	// Sent holds the packets that this step put in flight. The scheduler chooses their delays.
	Sent []PacketRef
	// TimersSet holds the timers that this step set.
	TimersSet []PendingTimer
	// Calls holds the IDs of the client requests that this step sent, or whose reply it sent.
	Calls []uint64
	// Syncing is true if an fsync began on Node's disk.
	Syncing bool
	// Words is an English description of a step that does not come from the simulator, but from an
	// abstract model or from a client of real servers. The simulator leaves it empty.
	Words string
}

// PacketRef identifies a packet in flight.
type PacketRef struct {
	// From is the sender.
	From protocols.NodeID
	// To is the receiver.
	To protocols.NodeID
	// ID is the ID of the packet in the network.
	ID uint64
	// Marker is true if the packet is not a message, but tells the receiver that the connection
	// broke.
	Marker bool
}

// PendingTimer is a timer that has been set and has not fired yet.
type PendingTimer struct {
	// Node is the node that set the timer.
	Node protocols.NodeID
	// ID identifies this setting of the timer. It is unique within the simulation.
	ID uint64
	// Timer is the node's name for the timer.
	Timer protocols.Timer
	// Min is the shortest delay, measured on the node's clock.
	Min time.Duration
	// Max is the longest delay, measured on the node's clock.
	Max time.Duration
	// Set is the reading of the node's clock when it set the timer.
	Set time.Duration
}

// reset clears the record of a simulation step for reuse, except for its Number and Time. It runs
// before every step, and clearing the fields one by one is several times faster than assigning a
// zero Step.
func (s *Step) reset() {
	s.Choice, s.Fault, s.Done = Choice{}, nil, false
	s.Node, s.Clock, s.Event, s.Effects = 0, 0, nil, s.Effects[:0]
	s.Stopped, s.Refusal, s.Lost, s.Released, s.Syncing = 0, "", 0, 0, false
	if s.Client.Client != 0 {
		s.Client = ClientStep{}
	}
	s.Sent, s.TimersSet, s.Calls = s.Sent[:0], s.TimersSet[:0], s.Calls[:0]
}
