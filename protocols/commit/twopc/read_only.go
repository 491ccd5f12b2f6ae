package twopc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// A read-only participant releases its locks when it votes, which is safe only once all others hold theirs. So
// in a transaction with such a participant, all execute in a round before the votes.

// onExecute executes this participant's commands of a transaction and reports the result to the
// coordinator. The participant keeps its locks and does not vote yet.
func (n *Node) onExecute(from protocols.NodeID, m txnmanager.Execute, out *protocols.Effects) {
	id := m.Request.Transaction
	if !n.MayExecute() {
		return // The coordinator will repeat its request.
	}
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	if _, finished := n.Store.IsFinished(id); finished || n.Rejected[id] {
		n.cancelWait(id)
		if !finished { // The first NO may have been lost.
			n.SendExecuted(txnmanager.Response{Transaction: id, Vote: resource.No, Answer: n.AbortedAnswer(&m.Request)}, out)
		}
		return
	}
	outcome := n.execute(from, m, &m.Request, out)
	if outcome.Wait {
		return
	}
	if outcome.Vote == resource.No {
		n.Rejected[id] = true // No abort would release the locks that a repeated Execute took.
	} else if !n.Store.Branches[id].Prepared {
		n.setTimer(timerUnprepared, id, 2*n.Settings.VoteTimeout, out)
	}
	n.SendExecuted(txnmanager.NewResponse(id, outcome), out)
}

// onExecuted records that a participant has executed its part. The coordinator requests the votes
// when all have, and aborts if one could not.
func (n *Node) onExecuted(from protocols.NodeID, m txnmanager.Executed, out *protocols.Effects) {
	t, p := n.findParticipant(m.Transaction, from)
	if p == nil || t.Stage != StageExecuting || p.Executed {
		return
	}
	if m.Vote == resource.No {
		n.abortOnRefusal(t, p, m.Answer, out)
		return
	}
	p.Executed = true
	t.ClientRequest.RecordExecuted(from, m)
	if slices.ContainsFunc(t.Participants, func(p ParticipantStatus) bool { return !p.Executed }) {
		return
	}
	t.Stage = StageVoting
	n.sendRequests(t, out)
}

// voteReadOnly sends a read-only vote and releases the locks. The participant needs no decision.
func (n *Node) voteReadOnly(to protocols.NodeID, response txnmanager.Response, out *protocols.Effects) {
	id := response.Transaction
	txnmanager.NoteVote(id, resource.ReadOnly, out)
	n.Send(to, Vote(response), out)
	out.CancelTimer(txnmanager.TimerOf(timerUnprepared, id))
	n.Store.ReleaseReadOnly(id)
}

// onUnpreparedTimeout aborts a transaction that this participant executed but was never asked to
// prepare. That is safe because the participant has not voted.
func (n *Node) onUnpreparedTimeout(id resource.ID) {
	if branch, executed := n.Store.Branches[id]; executed && !branch.Prepared {
		n.Rejected[id] = true
		n.Store.Release(id)
	}
}
