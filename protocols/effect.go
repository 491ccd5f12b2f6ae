package protocols

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols/support/box"
)

// Effect is an action that a node asks the simulator or server that runs it to perform: one of
// Send, SetTimer, CancelTimer, Persist, Reply and Note. The effects with which a node responds to
// one event are independent of each other. In particular, a message is never held back until an
// earlier disk write has completed.
type Effect interface{ isEffect() }

// Effects collects, in order, the actions that a node asks for while it handles one event, such as
// sending a message or writing to disk.
type Effects []Effect

// AsIssued returns the effects as if no wrapper delayed messages: with those that it holds back, and without those that
// it releases. Only the state in which a node has issued a message can justify it. The result may share memory with e.
func (e Effects) AsIssued() Effects {
	first := slices.IndexFunc(e, func(effect Effect) bool {
		note, ok := effect.(Note)
		return ok && (note.Kind == SendDeferred || note.Kind == SendReleased)
	})
	if first < 0 {
		return e
	}
	issued := slices.Clone(e[:first])
	for i := first; i < len(e); i++ {
		note, _ := e[i].(Note)
		send, hasSend := note.Value.(Send)
		switch {
		case note.Kind == SendDeferred && hasSend:
			issued = append(issued, send)
		case note.Kind == SendReleased:
			i++
		default:
			issued = append(issued, e[i])
		}
	}
	return issued
}

// Send sends a message to a peer.
type Send struct {
	// To is the receiver. It must not be the sender.
	To NodeID
	// Message is the message, which the node must not modify afterwards.
	Message Message
}

// CheckAddress returns "" if s.To is a valid receiver: one of the nodes 1 to nodeCount, other than
// sender. Otherwise it says in English what is wrong.
func (s Send) CheckAddress(sender NodeID, nodeCount int) string {
	switch {
	case s.To == sender:
		return "it sends a message to itself; handle that with a call instead"
	case s.To < 1 || int(s.To) > nodeCount:
		return fmt.Sprintf("it sends a message to node %d, but the nodes are 1 to %d", s.To, nodeCount)
	}
	return ""
}

// SetTimer starts or restarts a timer. The timer fires once, after a delay between Min and Max that
// the simulator or server chooses. Both bounds are inclusive and are measured on the node's own
// clock.
type SetTimer struct {
	// Timer identifies the timer.
	Timer Timer
	// Min is the shortest delay.
	Min time.Duration
	// Max is the longest delay.
	Max time.Duration
}

// CancelTimer stops a timer. It has no effect if the timer is not set.
type CancelTimer struct {
	// Timer identifies the timer.
	Timer Timer
}

// Persist is the effect that writes to the node's disk and fsyncs it. When the writes are durable,
// the node receives a Persisted event with the same Mark.
//
// Each write is atomic. If the node crashes, some prefix of its unsynced writes survives. The
// exception is a snapshot that is written in the background, which may be lost although later
// writes survive; see SaveSnapshot.
type Persist struct {
	// Mark is a sequence number that the node chooses. It must increase with every Persist.
	Mark uint64
	// Writes are applied in order.
	Writes []Write
}

// Reply answers a client's request. A node that does not know whether a command was executed must
// not reply at all.
type Reply struct {
	// Client is the client that sent the request.
	Client ClientID
	// Request is the number of the request.
	Request uint64
	// Result is the result of the command if Refusal is "".
	Result Result
	// Refusal is "" if the command was executed. Otherwise it is a reason such as NotLeader, and
	// guarantees that this request has not executed the command and never will.
	Refusal string
}

// These are the reasons for which a node may refuse a client's request, the values of
// Reply.Refusal.
const (
	// NotLeader means that the node is not the leader and does not forward requests.
	NotLeader = "not-leader"
	// NoQuorum means that the node is not part of a working quorum: it has no leader, its disk stalls, or a node that the
	// request needs does not answer. The client should turn to another node.
	NoQuorum = "no-quorum"
	// Busy means that the node has more requests than it can serve in time, although it serves some. The client should wait.
	Busy = "busy"
	// NotCaughtUp means that the leader works, but a change of members or of leader needs a node that is down, lags
	// or has no vote. The operator should wait for that node.
	NotCaughtUp = "not-caught-up"
	// Aborted means that the transaction was aborted.
	Aborted = "abort"
	// Conflict means that the command conflicted with a concurrent one.
	Conflict = "conflict"
	// Declined means that a precondition of the transaction is false. This is a normal outcome, and
	// does not count as unavailability.
	Declined = "declined"
	// Unsupported means that the protocol cannot execute this type of command.
	Unsupported = "unsupported"
	// SessionExpired means that the client's session has ended, so the node no longer knows which of
	// its requests were executed. An earlier attempt of this request may have been.
	SessionExpired = "session-gone"
	// Indefinite is the prefix of the only refusal after which the request may still take effect.
	// It is used when an external program that speaks Jepsen's Maelstrom protocol reports that the
	// outcome is unknown.
	Indefinite = "indefinite error"
)

// isEffect marks Send as an action that a node can ask for.
func (Send) isEffect() {}

// isEffect marks SetTimer as an action that a node can ask for.
func (SetTimer) isEffect() {}

// isEffect marks CancelTimer as an action that a node can ask for.
func (CancelTimer) isEffect() {}

// isEffect marks Persist as an action that a node can ask for.
func (Persist) isEffect() {}

// isEffect marks Reply as an action that a node can ask for.
func (Reply) isEffect() {}

// isEffect marks Note as an action that a node can ask for.
func (Note) isEffect() {}

// Send adds the effect that sends a message to another node.
func (e *Effects) Send(to NodeID, message Message) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.sends, Send{To: to, Message: message}))
		return
	}
	*e = append(*e, Send{To: to, Message: message})
}

// SendOthers adds the effects that send a message to each of the given nodes except self.
func (e *Effects) SendOthers(self NodeID, nodes []NodeID, message Message) {
	for _, to := range nodes {
		if to != self {
			e.Send(to, message)
		}
	}
}

// SetTimer adds the effect that starts or restarts timer. The timer fires once, after a delay
// between minDelay and maxDelay.
func (e *Effects) SetTimer(timer Timer, minDelay, maxDelay time.Duration) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.timers, SetTimer{Timer: timer, Min: minDelay, Max: maxDelay}))
		return
	}
	*e = append(*e, SetTimer{Timer: timer, Min: minDelay, Max: maxDelay})
}

// CancelTimer adds the effect that stops a timer, if it is set.
func (e *Effects) CancelTimer(timer Timer) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.cancellations, CancelTimer{Timer: timer}))
		return
	}
	*e = append(*e, CancelTimer{Timer: timer})
}

// Persist adds the effect that writes to disk and syncs it. mark is an increasing sequence number,
// which the node gets back in a Persisted event once the writes are durable.
func (e *Effects) Persist(mark uint64, writes ...Write) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.persists, Persist{Mark: mark, Writes: writes}))
		return
	}
	*e = append(*e, Persist{Mark: mark, Writes: writes})
}

// Reply adds the effect that answers a client's request with the result of its command.
func (e *Effects) Reply(client ClientID, request uint64, result Result) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.replies, Reply{Client: client, Request: request, Result: result}))
		return
	}
	*e = append(*e, Reply{Client: client, Request: request, Result: result})
}

// Refuse adds the effect that tells a client why its request was not executed, such as NotLeader.
func (e *Effects) Refuse(client ClientID, request uint64, refusal string) {
	*e = append(*e, Reply{Client: client, Request: request, Refusal: refusal})
}

// Note adds the effect that reports a note, a milestone such as an election won, to the invariant
// checkers and the trace.
func (e *Effects) Note(note Note) {
	if a := e.allocators(); a != nil {
		*e = append(*e, box.New(&a.notes, note))
		return
	}
	*e = append(*e, note)
}

// Reserve makes the methods above faster on a list that is emptied and filled many times, because
// they then allocate memory for many effects at once. It is for the program that runs the nodes; a
// protocol need not call it. The gain is lost when the list outgrows its capacity, until Reserve is
// called again.
func (e *Effects) Reserve() {
	if e.allocators() == nil {
		const spare = 64
		*e = slices.Grow(*e, spare)
		(*e)[:cap(*e)][cap(*e)-1] = new(effectAllocators)
	}
}

// effectAllocators allocates the effects of one list. It is stored in the last element of the
// list's spare capacity, so that Effects can remain a slice and no global state is needed.
type effectAllocators struct {
	sends         box.Allocator[Effect, Send]
	timers        box.Allocator[Effect, SetTimer]
	cancellations box.Allocator[Effect, CancelTimer]
	persists      box.Allocator[Effect, Persist]
	replies       box.Allocator[Effect, Reply]
	notes         box.Allocator[Effect, Note]
}

// isEffect allows the allocators to be stored in a list of effects.
func (*effectAllocators) isEffect() {}

// allocators returns what Reserve has stored behind the list's effects, or nil.
func (e *Effects) allocators() *effectAllocators {
	if all := (*e)[:cap(*e)]; len(all) > 0 {
		a, _ := all[len(all)-1].(*effectAllocators)
		return a
	}
	return nil
}
