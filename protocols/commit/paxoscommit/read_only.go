package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// onExecuted asks the read-only participants to vote once all participants have executed and hold
// their locks. It aborts if one could not execute. The read-only votes come first because, once the
// participants that write have prepared, their votes alone determine the decision.
func (n *Node) onExecuted(from protocols.NodeID, m txnmanager.Executed, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		return
	}
	switch l.RecordExecuted(from, m) {
	case txnmanager.MustAbort:
		n.abortWithoutBallot(l, from, out)
	case txnmanager.AllSucceeded:
		n.enterPhase(l, Releasing, l.readOnlyParticipants(), out)
	}
}

// readOnlyParticipants returns the participants that make no writes in the transaction that l
// coordinates. Their votes go straight to the coordinator, without Paxos.
func (l *Leader) readOnlyParticipants() []protocols.NodeID {
	return slices.DeleteFunc(resource.Nodes(l.ClientRequest.Parts), func(node protocols.NodeID) bool {
		return slices.Contains(l.Managers, node)
	})
}

// reader is the node as a participant that only reads in a transaction. It replaces Node.Refuse for
// a Prepare that is refused before the node has a Process, which would say that it only reads.
type reader struct{ *Node }

// Refuse answers NO without deciding anything. A reader does not log its vote, so after a restart a
// late duplicate of Prepare may be about a transaction that has committed with that vote.
func (r reader) Refuse(task txnmanager.Task, id resource.ID, answer txnmanager.Answer, out *protocols.Effects) {
	r.participant().AbortUnprepared(id, out)
	r.participant().Respond(task, txnmanager.Response{Transaction: id, Vote: resource.No, Answer: answer}, out)
}
