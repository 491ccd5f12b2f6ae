package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the resource manager. It either proposes Prepared in ballot 0 of its own
// instance, after forcing its prepared record, or votes NO, after making sure that it will not
// prepare even if it restarts.

// onPrepare handles the coordinator's request for this participant's vote. It executes the
// participant's commands of the transaction, unless that has been done. Execute then calls Vote or Refuse.
func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	n.forgetBelow(from, resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark}, m.FirstSeq, out)
	participant := n.participant()
	if !slices.Contains(m.Managers, n.Self) {
		participant.Voter = reader{n}
	}
	request := txnmanager.ExecuteRequest{Request: m.Request, Watermark: m.Watermark, AboveWatermark: m.AboveWatermark}
	p := participant.Join(from, txnmanager.TaskVote, request, m.Executed, out)
	if p == nil {
		return
	}
	p.Task = txnmanager.TaskVote
	p.Managers = m.Managers
	p.Quorum = m.Quorum
	p.Watermark = m.Watermark
	p.AboveWatermark = m.AboveWatermark
	p.FirstSeq = m.FirstSeq
	n.participant().Execute(m.Request, out)
}

// Vote casts this participant's vote after it has executed its commands. A read-only vote is sent
// at once. For a YES it first writes and fsyncs the prepared record; the vote goes to the acceptors
// when that is durable. It implements txnmanager.Voter.
func (n *Node) Vote(p *Process, answer txnmanager.Response, out *protocols.Effects) {
	l := n.Leaders.Find(p.Transaction)
	switch {
	case answer.Vote == resource.ReadOnly:
		n.participant().FinishReadOnly(p.Task, answer, out)
	case l != nil && l.Ballot > 0:
		// The request waited for locks so long that this node, as coordinator, has started a higher
		// ballot. It is too late for ballot 0.
		n.Refuse(p.Task, p.Transaction, txnmanager.Answer{Refusal: protocols.Aborted}, out)
	default:
		p.State = StatePrepared
		n.ResetTimeout(p, out)
		n.Journal.Append(Joined{Transaction: p.Transaction, Managers: p.Managers})
		n.Force(&p.Outbox, p.Transaction, n.Store.Prepare(p.Transaction), reasonPrepared, out)
	}
}

// onPreparedForced sends this participant's YES vote to the given acceptors, now that its prepared
// record is durable.
func (n *Node) onPreparedForced(p *Process, acceptors []protocols.NodeID, out *protocols.Effects) {
	txnmanager.NoteVote(p.Transaction, resource.Yes, out)
	out.Note(protocols.Note{Kind: protocols.Proposed, Slot: instanceSlot(p.Transaction, n.Self), Value: Prepared})
	n.proposePrepared(p, acceptors, out)
}

// proposePrepared sends this participant's YES vote to the given acceptors, as a Paxos proposal in
// ballot 0.
func (n *Node) proposePrepared(p *Process, acceptors []protocols.NodeID, out *protocols.Effects) {
	protocols.Assert(p.State == StatePrepared, "a resource manager proposes Prepared only when it is prepared")
	for _, acceptor := range acceptors {
		n.Send(acceptor, ProposePrepared{
			Transaction: p.Transaction, Managers: p.Managers, Watermark: p.Watermark, AboveWatermark: p.AboveWatermark, FirstSeq: p.FirstSeq,
			Answer: txnmanager.Answer{Results: n.Store.Branches[p.Transaction].Results},
		}, out)
	}
}

// Refuse aborts the transaction with the given ID at this participant, and sends a negative
// response. The argument `answer` holds the reason. The argument `task` says what the coordinator
// had requested: a one-phase commit, execution without a vote, or a vote. A NO vote is sent only
// after the abort is on disk, unless the participant only reads or the coordinator is the only
// acceptor. Refuse implements txnmanager.Voter.
func (n *Node) Refuse(task txnmanager.Task, id resource.ID, answer txnmanager.Answer, out *protocols.Effects) {
	p := n.Processes.Find(id)
	first := p != nil
	votes := task == txnmanager.TaskVote
	if onlyReads := first && !slices.Contains(p.Managers, n.Self); votes && n.Settings.Faults > 0 && !onlyReads {
		no := Vote{Transaction: id, Vote: resource.No, Answer: answer, Forced: true}
		n.participant().AbortDurably(id, id.Coordinator(), no, out).VotingNo = first // The vote is noted when it is durable.
		return
	}
	// No record is needed: this is not a vote, or the participant only reads and has no instance, or
	// the coordinator is the only acceptor and will ignore a late YES.
	n.participant().AbortUnprepared(id, out)
	if votes && first {
		txnmanager.NoteVote(id, resource.No, out)
	}
	n.participant().Respond(task, txnmanager.Response{Transaction: id, Vote: resource.No, Answer: answer}, out)
}

// onDecide handles an announced decision. A prepared participant writes and fsyncs it, unless it is
// an abort that needs no acknowledgement. A coordinator that learns the decision from another
// leader announces it in turn.
func (n *Node) onDecide(from protocols.NodeID, m Decide, out *protocols.Effects) {
	id := m.Transaction
	isFromOtherLeader := n.Coordinates(id) && from != n.Self
	if l := n.Leaders.Find(id); l != nil && isFromOtherLeader && l.Decision == resource.Undecided {
		n.announce(l, m.Decision, out)
	}
	p := n.Processes.Find(id)
	done := n.doneMessage(m)
	switch {
	case p == nil:
		n.onDecideWithoutProcess(from, m, done, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return
	case p.State == txnmanager.Working && m.Decision == resource.Abort && m.NeedsDone:
		n.participant().AbortDurably(id, from, done, out)
		return
	case !p.State.IsDecided() && n.isUnforcedAbort(m):
		if p.State == StatePrepared {
			n.Journal.Append(resource.Resolved{Transaction: id, Decision: resource.Abort})
		}
		n.applyDecision(p, resource.Abort, out)
		return
	case p.State == StatePrepared:
		n.Decide(&p.ParticipantState, m.Decision, out)
	}
	if m.NeedsDone && p.State.IsDecided() {
		n.SendWhenDurable(&p.Outbox, from, done, out)
	}
}

// isUnforcedAbort reports whether m is an abort that need not be forced: nobody waits for an acknowledgement,
// and after a crash the node would run a ballot and learn it again.
func (n *Node) isUnforcedAbort(m Decide) bool {
	hasGuess := n.IsGuessing(m.Transaction) || n.Store.HasGuessed(m.Transaction)
	return m.Decision == resource.Abort && !m.NeedsDone && !hasGuess
}

// onDecideWithoutProcess handles the decision m on a transaction for which this node has no
// participant state, because the transaction has finished here or never began here. If m asks for
// an acknowledgement, the node replies with the given Done message. If the decision is to abort, it
// is written to disk before that reply.
func (n *Node) onDecideWithoutProcess(from protocols.NodeID, m Decide, done Done, out *protocols.Effects) {
	known, finished := n.Store.IsFinished(m.Transaction)
	switch {
	case !m.NeedsDone:
		if !finished && m.Decision == resource.Abort { // It may have overtaken the request, which must then take no locks.
			n.Store.Resolve(m.Transaction, resource.Abort)
		}
	case finished && known != resource.Abort && m.Decision == resource.Commit:
		n.Send(from, done, out)
	case m.Decision == resource.Abort:
		n.participant().AbortDurably(m.Transaction, from, done, out)
	}
}

// onResolvedForced commits or aborts p's transaction in the key-value store, now that this
// participant's record of the decision has been fsynced.
func (n *Node) onResolvedForced(p *Process, out *protocols.Effects) {
	if p.VotingNo {
		txnmanager.NoteVote(p.Transaction, resource.No, out)
	}
	n.applyDecision(p, p.State.Decision(), out)
}

// applyDecision commits or aborts the transaction in the store, and sends the messages that waited for
// the decision.
func (n *Node) applyDecision(p *Process, decision resource.Decision, out *protocols.Effects) {
	id := p.Transaction
	pending := p.Outbox
	n.Processes.RemoveAndCancel(id, txnmanager.TimerTimeout, out)
	n.Store.Resolve(id, decision)
	n.NoteOutcome(id, decision, out)
	n.FlushOutbox(&pending, out)
	if l := n.Leaders.Find(id); l != nil && !n.Coordinates(id) {
		n.Leaders.RemoveAndCancel(id, txnmanager.TimerRetry, out)
	}
}

// VoteMessage returns the Vote that carries a NO or read-only vote. It implements txnmanager.Voter.
func (*Node) VoteMessage(vote txnmanager.Response) protocols.Message {
	return Vote{Transaction: vote.Transaction, Vote: vote.Vote, Answer: vote.Answer}
}

// ResetTimeout restarts the time for which a participant waits for the transaction's coordinator,
// or for a node that has taken over. It implements txnmanager.Voter.
func (n *Node) ResetTimeout(p *Process, out *protocols.Effects) {
	n.ResetLeaderTimeout(&p.ParticipantState, p.Managers, n.Settings.Timing, out)
}

// Resume executes a request that has waited for locks. It implements txnmanager.Protocol.
func (n *Node) Resume(r resource.Request, out *protocols.Effects) { n.participant().Execute(r, out) }

// participant wraps this node in a txnmanager.Participant. That type executes a transaction's
// commands and votes on it, and is shared with three-phase commit.
func (n *Node) participant() txnmanager.Participant[Process] {
	return txnmanager.Participant[Process]{Site: &n.Site, Processes: &n.Processes, Voter: n}
}
