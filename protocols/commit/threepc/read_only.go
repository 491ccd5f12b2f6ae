package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// A read-only participant releases its locks when it votes, which is safe only once all others hold theirs. So
// in a transaction with such a participant, all execute in a round before the votes.

// onExecuted handles a participant's report that it has executed its part of a transaction. Once
// all participants have done so and hold their locks, the coordinator requests their votes. If one
// could not execute its part, the coordinator aborts the transaction.
func (n *Node) onExecuted(from protocols.NodeID, m txnmanager.Executed, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		return
	}
	switch l.RecordExecuted(from, m) {
	case txnmanager.MustAbort:
		n.decide(l, resource.Abort, out)
	case txnmanager.AllSucceeded:
		n.enterPhase(l, Voting, txnmanager.Union(resource.Nodes(l.ClientRequest.Parts), l.Cohort...), out)
	}
}

// voteReadOnly releases the locks of a participant that has only read, and votes. A coordinator
// still votes YES, as a member of the cohort.
func (n *Node) voteReadOnly(p *Process, answer txnmanager.Response, out *protocols.Effects) {
	if !slices.Contains(p.Cohort, n.Self) {
		n.participant().FinishReadOnly(p.Task, answer, out)
		return
	}
	txnmanager.NoteVote(p.Transaction, resource.ReadOnly, out)
	n.Store.Release(p.Transaction)
	n.voteYes(p, true, out)
}

// commitReadOnly ends a transaction in which nobody has written, so that nobody needs the decision.
func (n *Node) commitReadOnly(l *Leader, out *protocols.Effects) {
	txnmanager.NoteDecision(l.Transaction, resource.Commit, out)
	l.Decision = resource.Commit
	n.Reply(&l.ClientRequest, l.Decision, out)
	n.Leaders.RemoveAndCancel(l.Transaction, txnmanager.TimerRetry, out)
}
