package nodes

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/notes"
)

// Held stands for a node in an observation: it holds only what the judge may query, so that
// nodes that differ in other respects are judged once.
type Held struct {
	// Machine is a replica's current state, Answers its replies to clients that retry.
	Machine protocols.StateMachine
	Answers []Answer
	// Locks are those of the transactions mentioned in the step's notes.
	Locks []Lock
}

// Answer is what a node knows of a request.
type Answer struct {
	Client         protocols.ClientID
	Request        uint64
	Result         protocols.Result
	Answered, Over bool
}

// Lock is how many locks a transaction holds.
type Lock struct {
	Transaction uint64
	Count       int
}

// shown returns what the judge may ask of a node after a step that noted something.
func (m *Model) shown(node protocols.Node, emitted []protocols.Note) (h Held) {
	if participant, ok := protocols.As[commit.Participant](node); ok && m.voting {
		owned := participant.Resource()
		for _, note := range emitted {
			if owned != nil && (note.Kind == notes.Voted || note.Kind == notes.Decided) {
				h.Locks = append(h.Locks, Lock{note.Slot, owned.Locked(note.Slot)})
			}
		}
	}
	replica, ok := protocols.As[protocols.Replica](node)
	if !ok || !m.replaying || !slices.ContainsFunc(emitted, func(note protocols.Note) bool {
		return note.Kind == protocols.Delivered || note.Kind == protocols.Restored
	}) {
		return h
	}
	h.Machine = replica.StateMachine()
	if knows, ok := protocols.As[protocols.ResultCache](node); ok {
		for client := range m.clientCount() {
			for request := range m.config.Clients[client].Commands {
				a := Answer{Client: protocols.ClientID(client + 1), Request: uint64(request + 1)}
				a.Result, a.Answered, a.Over = knows.CachedResult(a.Client, a.Request)
				h.Answers = append(h.Answers, a)
			}
		}
	}
	return h
}

// Step implements protocols.Node. Nobody steps it.
func (*Held) Step(time.Duration, protocols.Event, *protocols.Effects) {
	panic("world: what is observed of a node does no step")
}

// StateMachine implements protocols.Replica.
func (h *Held) StateMachine() protocols.StateMachine { return h.Machine }

// CachedResult implements protocols.ResultCache.
func (h *Held) CachedResult(client protocols.ClientID, request uint64) (protocols.Result, bool, bool) {
	for _, a := range h.Answers {
		if a.Client == client && a.Request == request {
			return a.Result, a.Answered, a.Over
		}
	}
	return nil, false, true // the operator's requests have no result
}

// Resource implements protocols.Participant.
func (h *Held) Resource() commit.Resource {
	if h.Locks == nil {
		return nil
	}
	return h
}

// Locked implements protocols.Resource.
func (h *Held) Locked(transaction uint64) int {
	if at := slices.IndexFunc(h.Locks, func(l Lock) bool { return l.Transaction == transaction }); at >= 0 {
		return h.Locks[at].Count
	}
	return 0
}

// Balance and Pending implement protocols.Resource. Amounts are read from the states.
func (*Held) Balance() int64       { return 0 }
func (*Held) Pending(uint64) int64 { return 0 }
