package txnmanager

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// This file holds what three-phase commit and Paxos Commit do alike with their tables of leaders.

// leader is a pointer to a protocol's Leader, which embeds a LeaderState.
type leader[L any] interface {
	*L
	leaderState() *LeaderState
}

func (l *LeaderState) leaderState() *LeaderState { return l }

// HandleDuplicate reports whether one of the undecided transactions was begun for the client's request. It also forgets
// a transaction that the client has given up, if that has only one participant, which decides alone.
func HandleDuplicate[L Keyed, P leader[L]](leaders *Table[L], r protocols.Requested, out *protocols.Effects) bool {
	for i := len(*leaders) - 1; i >= 0; i-- {
		switch l := P(&(*leaders)[i]).leaderState(); {
		case l.ClientRequest.Client != r.Client:
		case l.ClientRequest.Request == r.Request && l.Phase != Announcing:
			return true
		case r.Client != 0 && l.ClientRequest.Request < r.Request && l.Phase == Performing:
			leaders.RemoveAndCancel(l.Transaction, TimerRetry, out)
		}
	}
	return false
}

// VisitUndecided does what Protocol.VisitUndecided asks for.
func VisitUndecided[L Keyed, P leader[L]](leaders Table[L], visit func(resource.ID, *ClientRequest)) {
	for i := range leaders {
		if l := P(&leaders[i]).leaderState(); l.Phase != Announcing {
			visit(l.Transaction, &l.ClientRequest)
		}
	}
}

// OnPerformed passes the outcome of a one-phase transaction on to the client, and forgets the transaction.
func OnPerformed[L Keyed, P leader[L]](leaders *Table[L], from protocols.NodeID, m Performed, out *protocols.Effects) {
	found := leaders.Find(m.Transaction)
	if found == nil {
		return
	}
	if l := P(found).leaderState(); l.Phase == Performing && l.MarkAnswered(from) {
		l.ClientRequest.ReplyOnePhase(m.Answer, out)
		leaders.RemoveAndCancel(m.Transaction, TimerRetry, out)
	}
}

// isOverdue reports whether the given node has failed to acknowledge the decision within a timeout.
func (l *LeaderState) isOverdue(node protocols.NodeID) bool {
	return l.Phase == Announcing && l.Retries > 0 && slices.Contains(l.Unanswered, node)
}

// CountOverdue does what Protocol.CountOverdue asks for.
func CountOverdue[L Keyed, P leader[L]](leaders Table[L], node protocols.NodeID) (count int) {
	for i := range leaders {
		if P(&leaders[i]).leaderState().isOverdue(node) {
			count++
		}
	}
	return count
}

// resentDecisionsMax limits the decisions that a leader keeps repeating to one node, which may be down for long.
const resentDecisionsMax = 16

// IsResendDeferred reports whether the decision on a transaction must not be repeated to a node until that has
// acknowledged older ones.
func IsResendDeferred[L Keyed, P leader[L]](leaders Table[L], id resource.ID, node protocols.NodeID) bool {
	at, _ := leaders.Search(id)
	older := 0
	for i := 0; i < at && older < resentDecisionsMax; i++ {
		if P(&leaders[i]).leaderState().isOverdue(node) {
			older++
		}
	}
	return older == resentDecisionsMax && P(&leaders[at]).leaderState().isOverdue(node)
}
