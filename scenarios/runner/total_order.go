package runner

import (
	"slices"

	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// TotalOrder names the invariant that New adds to a replicated log which has none on its entries. Clients notice few of
// the runs in which logs diverge, because most of the entries concerned were never acknowledged. Runs with random faults waive it
// together with linearizability.
const TotalOrder = "total-order"

// hasUncheckedLog reports whether a protocol says what its nodes apply for good, but has no invariant that compares it.
func hasUncheckedLog(protocol protocols.Protocol) bool {
	comparesEntries := func(i protocols.Invariant) bool {
		return i.Name == "prefix" || i.Name == TotalOrder || slices.Contains(i.Notes, protocols.Delivered)
	}
	if ReliesOnStepRules(protocol) || slices.ContainsFunc(protocol.Lab.Invariants, comparesEntries) {
		return false
	}
	notes := protocol.Notes()
	isLog := slices.Contains(notes, protocols.Delivered) && !slices.Contains(notes, protocols.Discarded) && !protocol.Sharded
	return isLog && !slices.Contains(DefaultGuarantees(protocol).Waived, property.Linearizable)
}

func totalOrder() protocols.Invariant {
	return protocols.Invariant{
		Name:      TotalOrder,
		Statement: "All nodes apply the same request in each slot of the log.",
		Source:    "Schneider: Implementing fault-tolerant services using the state machine approach, 1990",
		Notes:     []protocols.NoteKind{protocols.Delivered},
		NewWatcher: func() protocols.Watcher {
			return &totalOrderWatcher{First: map[logPosition]appliedRequest{}, Last: map[protocols.NodeID]logPosition{}}
		},
	}
}

// totalOrderWatcher checks the invariant TotalOrder. It compares only the identity of requests, because the rest of an entry,
// such as its ballot, may rightly differ between nodes.
type totalOrderWatcher struct {
	// First holds the request that was first applied at each position.
	First map[logPosition]appliedRequest
	// Last holds the position that each node has reported last.
	Last map[protocols.NodeID]logPosition
}

// logPosition is a slot, and the index of a request within its batch.
type logPosition struct{ Slot, Index uint64 }

// appliedRequest is a client's request, and the node that has applied it.
type appliedRequest struct {
	Client protocols.ClientID
	Number uint64
	Node   string
}

// Observe implements protocols.Watcher.
func (w *totalOrderWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	request, isRequest := note.Value.(protocols.ClientRequest)
	if !isRequest || note.Slot == 0 {
		return false, violation
	}
	position := logPosition{Slot: note.Slot}
	if last := w.Last[note.Node]; last.Slot == note.Slot {
		position.Index = last.Index + 1
	}
	w.Last[note.Node] = position
	client, number := request.Origin()
	first, isKnown := w.First[position]
	if !isKnown {
		w.First[position] = appliedRequest{Client: client, Number: number, Node: note.Name}
	} else if first.Client != client || first.Number != number {
		violation = i18n.New("invariant.total-order", "Node", note.Name, "Request", number, "Client", uint64(client), "Slot", note.Slot,
			"Peer", first.Node, "PeerRequest", first.Number, "PeerClient", uint64(first.Client))
	}
	return isKnown, violation
}
