package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol.
type observer struct {
	// processes and leaders follow the node's ballots as a participant and as a leader.
	processes, leaders txnmanager.BallotHistory
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	n.CheckPreparedRecords(s)
	if previous, ok := steprule.PreviousNode[*Node](s); ok && n.CheckRecovery(s, &previous.Site) {
		checkRecovery(s, n, previous)
	}
	o.processes.BeginStep()
	for i := range n.Processes {
		p := &n.Processes[i]
		state := txnmanager.BallotState{Transaction: p.Transaction, Ballot: p.LastElected, Accepted: p.LastAttempt}
		if p.State == Precommitted || p.State == Preaborted {
			state.Value = p.State
		}
		o.processes.Add(state)
	}
	o.leaders.BeginStep()
	for i := range n.Leaders {
		l := &n.Leaders[i]
		state := txnmanager.BallotState{Transaction: l.Transaction, Ballot: l.Ballot, Awaited: len(l.Unanswered)}
		if l.Phase == Predeciding {
			state.Accepted = l.Ballot
			state.Value = l.Target
		}
		o.leaders.Add(state)
	}
	isE3PC := n.Settings.Termination == terminationE3PC
	o.processes.CheckValues(s, isE3PC)
	o.leaders.CheckValues(s, true)
	if isE3PC {
		checkSentBallots(s)
	}
	_, message := s.Received()
	switch m := message.(type) {
	case PreCommit:
		o.processes.CheckMessage(s, m.Transaction, m.Ballot)
	case PreAbort:
		o.processes.CheckMessage(s, m.Transaction, m.Ballot)
	case Poll:
		o.processes.CheckMessage(s, m.Transaction, m.Ballot)
	case Report:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
	case Ack:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
	case Vote:
		if l := n.Leaders.Find(m.Transaction); l != nil && l.Phase == Voting {
			steprule.Require(s, steprule.CommitProgress, len(l.Unanswered) > 0, "steprule.progress.transaction", l.Transaction, 0)
		}
	}
}

// checkRecovery checks that a node that has just started is in the same state in each transaction
// on which it had voted, unless it has decided it since.
func checkRecovery(s *steprule.Step, n, previous *Node) {
	for _, before := range previous.Processes {
		if before.State == Working || before.State.IsDecided() || len(before.Cohort) == 0 {
			continue
		}
		after := n.Processes.Find(before.Transaction)
		_, ok := n.Store.IsFinished(before.Transaction)
		if after != nil {
			keepsBallot := after.LastElected >= before.LastElected || n.Settings.Termination != terminationE3PC
			ok = after.State.IsDecided() || after.State == before.State && after.LastAttempt == before.LastAttempt && keepsBallot
		}
		txnmanager.RequireRecoveredTransaction(s, ok, before.Transaction)
	}
}

// checkSentBallots checks that a leader uses only ballots that are on its disk. It could otherwise lead one again
// after a crash, with the opposite proposal.
func checkSentBallots(s *steprule.Step) {
	for _, effect := range s.Effects {
		send, _ := effect.(protocols.Send)
		switch m := send.Message.(type) {
		case Poll:
			requireDurableBallot(s, m.Transaction, m.Ballot)
		case PreCommit:
			requireDurableBallot(s, m.Transaction, m.Ballot)
		case PreAbort:
			requireDurableBallot(s, m.Transaction, m.Ballot)
		}
	}
}

// requireDurableBallot checks one ballot. The first needs no record, because no transaction ID is used twice.
func requireDurableBallot(s *steprule.Step, id resource.ID, ballot Ballot) {
	if ballot > firstBallot(id) {
		_, _, elected := readDurableState(s.Durable(), id, Waiting)
		steprule.Require(s, steprule.Recovery, elected >= ballot, "commit.ballot-not-durable", ballot, id)
	}
}
