package adapter

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Env is the environment of one Server: its network, disk, clock and state machine. Its methods may be
// called only during a call of the Server. They copy the bytes that they are given, and panic with a
// protocols.ContractError if they are misused.
type Env struct {
	// Config holds the node's ID, the cluster's nodes and initial voters, and the parameters.
	Config *protocols.ParameterReader

	library *adapted
	server  Server
	// self is Config.Self, in a place where a Server cannot change it.
	self protocols.NodeID

	// The remaining fields belong to the step in progress.

	node *node
	now  time.Duration
	out  *protocols.Effects
	// draws counts the random numbers that were drawn in this step.
	draws uint64
	// loopback holds the messages that the node has sent to itself.
	loopback [][]byte
}

// tickTimer calls Server.Tick. The timers of Env.SetTimer have other names.
var tickTimer = protocols.Timer{Name: "tick"}

// misuse stops the run because a Server has broken a rule of this package.
func misuse(format string, args ...any) {
	panic(protocols.ContractError("adapter: " + fmt.Sprintf(format, args...)))
}

// mustBeInStep panics unless the lab is calling the Server.
func (e *Env) mustBeInStep() {
	if e.out == nil {
		misuse("Env is used outside a method of the Server; start the library in Start, and without goroutines")
	}
}

// Send sends an encoded message to a node. messageType is one of Library.MessageTypes. A message to the
// node itself is received when the current call has returned.
//
// Equal messages must have equal bytes, and so must equal records. For a protobuf value that holds a map,
// use proto.MarshalOptions{Deterministic: true}.
func (e *Env) Send(to protocols.NodeID, messageType string, message []byte) {
	e.mustBeInStep()
	if !slices.Contains(e.library.MessageTypes, messageType) {
		misuse("the message type %q is not among Library.MessageTypes", messageType)
	}
	if to == e.Config.Self {
		if len(e.loopback) == loopbackMax {
			misuse("the node has sent %d messages to itself in one step", loopbackMax)
		}
		e.loopback = append(e.loopback, bytes.Clone(message))
		return
	}
	e.output().Send(to, opaqueMessage{Type: messageType, Data: bytes.Clone(message), Describer: codec.HandleOf(&e.library.DescribeMessage)})
}

// Append appends a record to the disk and syncs it. It returns at once, but nothing that the node does
// afterwards is seen by other nodes or by clients until the record is durable. It therefore serves a
// library that expects a write to block. A crash keeps or loses each record entirely.
func (e *Env) Append(record []byte) {
	number := e.write(record)
	e.node.Held = append(e.node.Held, heldOutput{Record: number})
}

// AppendAsync is like Append, but holds nothing back. It returns the record's number, which counts from
// 1 at each start and is later passed to SyncHandler.Synced.
func (e *Env) AppendAsync(record []byte) (number uint64) {
	if _, ok := e.server.(SyncHandler); !ok {
		misuse("AppendAsync is called, but %T does not implement adapter.SyncHandler", e.server)
	}
	return e.write(record)
}

// write starts to append and sync a record, and returns its number.
func (e *Env) write(record []byte) uint64 {
	e.mustBeInStep()
	e.node.Records++
	e.out.Persist(e.node.Records, protocols.Append{Record: opaqueRecord{Data: bytes.Clone(record), Describer: codec.HandleOf(&e.library.DescribeRecord)}})
	return e.node.Records
}

// output returns the list for an effect that others can see, which must wait for any earlier Append.
func (e *Env) output() *protocols.Effects {
	if held := e.node.Held; len(held) > 0 {
		return &held[len(held)-1].Effects
	}
	return e.out
}

// SetTimer starts or restarts a timer, which calls TimerHandler.TimerFired once, after a delay that the
// lab chooses between the given bounds. The name "tick" is reserved.
func (e *Env) SetTimer(name string, delayMin, delayMax time.Duration) {
	e.mustBeInStep()
	if _, ok := e.server.(TimerHandler); !ok {
		misuse("SetTimer is called, but %T does not implement adapter.TimerHandler", e.server)
	}
	if name == tickTimer.Name {
		misuse("the timer %q is reserved for Server.Tick; choose another name", name)
	}
	e.out.SetTimer(protocols.Timer{Name: name}, delayMin, delayMax)
}

// Now returns the reading of the node's clock, which faults may make drift or jump.
func (e *Env) Now() time.Duration { return e.now }

// IntN returns a pseudo-random number from 0 to n-1. It depends on the node and its clock, so it varies
// with the run's seed once time has passed. During a node's first Start, and in the model checker, it
// varies only by node. A library should therefore draw each number here, and not just a seed.
func (e *Env) IntN(n int) int {
	if n <= 0 {
		misuse("IntN(%d) is called, but n must be positive", n)
	}
	e.draws++
	return int(mix(mix(uint64(e.Config.Self), uint64(e.now)), e.draws) % uint64(n))
}

// step lets the Server handle an event. n holds the rest of the node's state.
func (e *Env) step(n *node, now time.Duration, event protocols.Event, out *protocols.Effects) {
	e.library.active.Run(e.self, now, func() { e.handle(n, now, event, out) })
}

// handle is the body of step.
func (e *Env) handle(n *node, now time.Duration, event protocols.Event, out *protocols.Effects) {
	e.node = n
	e.now = now
	e.out = out
	e.draws = 0
	switch event := event.(type) {
	case protocols.Recovered:
		e.start(event.Disk)
	case protocols.Received:
		if message, ok := event.Message.(opaqueMessage); ok {
			e.server.Receive(event.From, bytes.Clone(message.Data))
		}
	case protocols.Requested:
		e.onRequest(event)
	case protocols.Persisted:
		e.onSynced(event.Mark)
	case protocols.TimerFired:
		e.onTimer(event.Timer)
	case protocols.Disconnected:
		if handler, ok := e.server.(DisconnectHandler); ok {
			handler.Disconnected(event.Peer)
		}
	}
	e.receiveLoopback()
	e.answerClients()
	if e.Config.Err != nil {
		misuse("%v; read the parameters in Library.NewServer, so that a wrong one is refused before the run", e.Config.Err)
	}
	e.node, e.out = nil, nil
}

// start starts the Server and its ticks.
func (e *Env) start(disk protocols.Disk) {
	var records [][]byte
	for _, record := range disk.Log {
		records = append(records, bytes.Clone(record.(opaqueRecord).Data))
	}
	e.out.SetTimer(tickTimer, e.Config.Tick, 2*e.Config.Tick) // The nodes do not tick in unison.
	e.server.Start(records)
}

// onSynced releases the output that has waited for the records up to the given number.
func (e *Env) onSynced(number uint64) {
	for n := e.node; len(n.Held) > 0 && n.Held[0].Record <= number; n.Held = n.Held[1:] {
		*e.out = append(*e.out, n.Held[0].Effects...)
	}
	if handler, ok := e.server.(SyncHandler); ok {
		handler.Synced(number)
	}
}

// onTimer handles a tick, or a timer of the Server.
func (e *Env) onTimer(timer protocols.Timer) {
	if timer != tickTimer {
		e.server.(TimerHandler).TimerFired(timer.Name)
		return
	}
	e.out.SetTimer(tickTimer, e.Config.Tick, e.Config.Tick)
	e.server.Tick()
	e.retryReads()
}

// loopbackMax is the most messages that a node may send to itself in one step.
const loopbackMax = 100_000

// receiveLoopback delivers the messages that the node has sent to itself, and those that they cause.
func (e *Env) receiveLoopback() {
	for i := 0; i < len(e.loopback); i++ {
		e.server.Receive(e.Config.Self, e.loopback[i])
	}
	e.loopback = nil
}
