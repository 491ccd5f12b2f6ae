package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// A process must vote once, keep its promises on disk, and move through the states (Skeen,
// "Nonblocking Commit Protocols", 1981) without ever being adjacent to both outcomes: from
// waiting it can be aborted, from precommitted it can be committed.

// participant does for the node what the commit protocols have in common.
func (n *Node) participant() txnmanager.Participant[Process] {
	return txnmanager.Participant[Process]{Site: &n.Site, Processes: &n.Processes, Voter: n}
}

func (m Perform) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.participant().Obey(from, txnmanager.TaskPerform, txnmanager.Order(m), out)
}

func (m Execute) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.participant().Obey(from, txnmanager.TaskExecute, txnmanager.Order(m), out)
}

// arrive: the participant executes its part, if that is not done yet, and votes.
func (m CanCommit) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	p := n.participant().Join(from, txnmanager.TaskVote, txnmanager.Order{Request: m.Request, Watermark: m.Watermark}, m.Executed, out)
	if p == nil {
		return
	}
	p.Task, p.Cohort = txnmanager.TaskVote, m.Cohort
	if len(m.Request.Commands) == 0 {
		n.enroll(p, true, out)
		return
	}
	n.participant().Execute(m.Request, out)
}

// VoteAgain implements commitment.Voter.
func (n *Node) VoteAgain(p *Process, out *protocols.Effects) {
	if p.State == Waiting {
		n.Say(&p.Pending, p.Transaction.Coordinator(), n.yes(p.Transaction), out)
	}
}

// Vote implements commitment.Voter.
func (n *Node) Vote(p *Process, answer txnmanager.Reported, out *protocols.Effects) {
	switch {
	case answer.Vote == resource.Yes:
		n.enroll(p, false, out)
	case slices.Contains(p.Cohort, n.Self):
		// The coordinator gives up its locks like any other reader, and is bound by
		// its YES like any other coordinator.
		txnmanager.NoteVote(p.Transaction, resource.ReadOnly, out)
		free := n.Store.Release(p.Transaction)
		n.enroll(p, true, out)
		n.participant().Resume(free, out)
	default:
		n.participant().ReadOnly(p.Task, answer, out)
	}
}

// Refuse implements commitment.Voter.
func (n *Node) Refuse(task txnmanager.Task, id resource.ID, why txnmanager.Answer, out *protocols.Effects) {
	if n.Processes.Find(id) != nil {
		n.Processes.Drop(id, txnmanager.TimerShare, out)
		if task == txnmanager.TaskVote {
			txnmanager.NoteVote(id, resource.No, out)
		}
		n.participant().Resume(n.Store.Resolve(id, resource.Abort), out)
	}
	n.Send(id.Coordinator(), n.Answer(task, txnmanager.Reported{Transaction: id, Vote: resource.No, Answer: why}), out)
}

// enroll binds the process by its YES. A bare one has nothing to change.
func (n *Node) enroll(p *Process, bare bool, out *protocols.Effects) {
	id := p.Transaction
	p.State, p.Bare, p.Elected, p.Up = Waiting, bare, first(id), p.Cohort
	n.Await(p, out)
	var record protocols.Record = Enrolled{Transaction: id, Cohort: p.Cohort, Bare: bare}
	if !bare {
		n.Journal.Keep(record)
		record = n.Store.Prepare(id)
	}
	n.Force(&p.Pending, id, record, whatVote, out)
	n.Say(&p.Pending, id.Coordinator(), n.yes(id), out)
}

// yes is the process's vote, with the results of its branch.
func (n *Node) yes(id resource.ID) Vote {
	return Vote{Transaction: id, Vote: resource.Yes, Answer: txnmanager.Answer{Results: n.Store.Branches[id].Results}}
}

// Await implements commitment.Voter.
func (n *Node) Await(p *Process, out *protocols.Effects) {
	n.Watch(&p.Share, p.Cohort, n.Settings.Patience, out)
}

func (m PreCommit) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.onMove(from, m.Transaction, m.Ballot, Precommitted, m.Up, out)
}

func (m PreAbort) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.onMove(from, m.Transaction, m.Ballot, Preaborted, nil, out)
}

// onMove precommits or preaborts. It ignores a leader that has since lost the process to a
// higher ballot: the states that this leader relied on may have changed.
func (n *Node) onMove(from protocols.NodeID, id resource.ID, ballot Ballot, target State, up []protocols.NodeID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	switch {
	case p == nil:
		// Another leader has finished it meanwhile.
		n.reportGone(from, Poll{Transaction: id, Ballot: ballot}, out)
		return
	case p.State == Working || ballot < p.Elected:
		return
	case p.State.Decided():
		n.Say(&p.Pending, from, Report{Transaction: id, Ballot: ballot, State: p.State}, out)
		return
	case n.Settings.Termination == terminationSimple && p.Recovered:
		return // counted among the dead, it waits to be told
	}
	n.Await(p, out)
	if n.moves(p, ballot, target, up) {
		p.Elected, p.Attempt, p.State = ballot, ballot, target
		if up != nil {
			p.Up = up
		}
		what := whatPrecommit
		if target == Preaborted {
			what = whatPreabort
		}
		n.Force(&p.Pending, id, p.shift(), what, out)
	}
	if p.State == target {
		n.Say(&p.Pending, from, Ack{Transaction: id, Ballot: ballot, State: target}, out)
	}
}

// moves reports whether a process must write down that it moves. With E3PC it
// moves in any direction; else only from waiting, and then for good.
func (n *Node) moves(p *Process, ballot Ballot, target State, up []protocols.NodeID) bool {
	switch n.Settings.Termination {
	case terminationE3PC:
		return p.Attempt != ballot || p.State != target
	case terminationQuorum:
		return p.State == Waiting
	}
	return p.State == Waiting || !slices.Equal(p.Up, up)
}

// shift is the record of where a process now stands.
func (p *Process) shift() Shift {
	return Shift{Transaction: p.Transaction, State: p.State, Elected: p.Elected, Attempt: p.Attempt, Up: p.Up}
}

func (m DoCommit) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.onDecision(from, m.Transaction, resource.Commit, m.Answer, out)
}

func (m DoAbort) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.onDecision(from, m.Transaction, resource.Abort, m.Answer, out)
}

// onDecision applies a decision, unless the process already has one.
func (n *Node) onDecision(from protocols.NodeID, id resource.ID, decision resource.Decision, answer bool, out *protocols.Effects) {
	p := n.Processes.Find(id)
	switch {
	case p == nil:
		n.decidedBefore(from, id, decision, answer, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return
	case p.State == Working && decision == resource.Abort:
		n.participant().Leave(id, out)
		n.decidedBefore(from, id, decision, answer, out)
		return
	case !p.State.Decided():
		n.Decide(&p.Share, decision, out)
	case p.State.Decision() != decision:
		noteSplit(id, decision, out)
	}
	if answer {
		n.Say(&p.Pending, from, Done{Transaction: id, Decision: p.State.Decision()}, out)
	}
}

// decidedBefore answers a decision on a transaction that is over here or never began.
func (n *Node) decidedBefore(from protocols.NodeID, id resource.ID, decision resource.Decision, answer bool, out *protocols.Effects) {
	known, over := n.Store.IsOver(id)
	if known != resource.Undecided && known != decision {
		noteSplit(id, decision, out)
	}
	if !over && decision == resource.Abort {
		n.Store.Resolve(id, resource.Abort)
		known, over = resource.Abort, true
	}
	if answer && over {
		n.Send(from, Done{Transaction: id, Decision: known}, out)
	}
}

// onResolved applies a decision that is on disk.
func (n *Node) onResolved(id resource.ID, out *protocols.Effects) {
	decision := resource.Abort
	if p := n.Processes.Find(id); p != nil {
		decision = p.State.Decision()
		n.Release(&p.Pending, out)
		n.Processes.Drop(id, txnmanager.TimerShare, out)
	}
	free := n.Store.Resolve(id, decision)
	txnmanager.NoteDecision(id, decision, out)
	n.tell(id, decision, out)
	n.participant().Resume(free, out)
}
