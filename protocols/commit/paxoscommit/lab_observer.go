package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol.
type observer struct {
	// acceptors and leaders follow the node's ballots in those two roles.
	acceptors, leaders txnmanager.BallotHistory
	// acceptances lists the Phase2b messages that have arrived for the node's open transactions.
	acceptances []acceptance
	// open and wasOpen list the transactions of Node.Leaders and Node.Processes after and before the step.
	open, wasOpen []resource.ID
}

// acceptance records that another node has accepted the values of a transaction in a ballot.
type acceptance struct {
	transaction resource.ID
	ballot      Ballot
	acceptor    protocols.NodeID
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
	o.acceptors.BeginStep()
	for i := range n.Acceptors {
		a := &n.Acceptors[i]
		o.acceptors.Add(txnmanager.BallotState{Transaction: a.Transaction, Ballot: max(a.Promised, a.Floor), Accepted: a.Ballot})
	}
	o.leaders.BeginStep()
	for i := range n.Leaders {
		if l := &n.Leaders[i]; l.Phase == Promising || l.Phase == Accepting {
			o.leaders.Add(txnmanager.BallotState{Transaction: l.Transaction, Ballot: l.Ballot, Awaited: len(l.Unanswered)})
			steprule.Require(s, steprule.CommitProgress, len(l.Responders) <= n.Settings.Faults, "steprule.progress.transaction", l.Transaction, 0)
		}
	}
	known := len(o.acceptances)
	from, message := s.Received()
	switch m := message.(type) {
	case Phase1a:
		o.acceptors.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase2a:
		o.acceptors.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase1b:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase2b:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
		if a := (acceptance{m.Transaction, m.Ballot, from}); !slices.Contains(o.acceptances, a) {
			o.acceptances = append(o.acceptances, a)
		}
	}
	for _, effect := range s.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Chosen {
			o.checkChosen(s, n, transactionOf(note.Slot), Ballot(note.Term))
		}
	}
	if o.updateOpen(n) || len(o.acceptances) > known {
		o.acceptances = slices.DeleteFunc(o.acceptances, func(a acceptance) bool { return !slices.Contains(o.open, a.transaction) })
	}
}

// updateOpen records the node's open transactions, and reports whether the step has changed them.
func (o *observer) updateOpen(n *Node) bool {
	o.wasOpen, o.open = o.open, o.wasOpen[:0]
	for i := range n.Leaders {
		o.open = append(o.open, n.Leaders[i].Transaction)
	}
	for i := range n.Processes {
		o.open = append(o.open, n.Processes[i].Transaction)
	}
	return !slices.Equal(o.open, o.wasOpen)
}

// checkChosen checks that F+1 acceptors, counting this node if it is one, have accepted the values
// that the node takes to be chosen.
func (o *observer) checkChosen(s *steprule.Step, n *Node, id resource.ID, ballot Ballot) {
	count := 0
	for _, acceptor := range n.Settings.acceptors(id) {
		if acceptor == n.Self || slices.Contains(o.acceptances, acceptance{id, ballot, acceptor}) {
			count++
		}
	}
	steprule.Require(s, steprule.CommitQuorum, count > n.Settings.Faults, "steprule.commit.no-quorum", id, ballot)
}

// checkRecovery checks that a node that has just started has its acceptors' promises and values,
// and the ballots of the transactions that they have forgotten.
func checkRecovery(s *steprule.Step, n, previous *Node) {
	for _, before := range previous.Acceptors {
		if before.Promised > 0 || before.Values != nil {
			after := n.Acceptors.Find(before.Transaction)
			ok := after != nil && after.Promised >= before.Promised && (after.Ballot > before.Ballot || after.Ballot == before.Ballot && slices.Equal(after.Values, before.Values))
			// The node's own vote may create the state again, just after the node has forgotten it.
			isForgotten := (after == nil || after.Floor >= before.Promised) && isBelowWatermark(n, before.Transaction)
			txnmanager.RequireRecoveredTransaction(s, ok || isForgotten, before.Transaction)
		}
	}
	for _, branch := range n.Store.PreparedBranches() {
		txnmanager.RequireRecoveredTransaction(s, n.Processes.Find(branch.Transaction) != nil, branch.Transaction)
	}
	if len(previous.Journal.Unforced) > 0 { // The record that raised a floor may be among the lost ones.
		return
	}
	for _, floor := range previous.Floors {
		ballot := n.floorBallot(resource.NewID(floor.Coordinator, floor.MaxSeq))
		steprule.RequireRecovered(s, ballot >= floor.Ballot, "Floors.Ballot", ballot, floor.Ballot)
	}
}

// isBelowWatermark reports whether one of the node's open transactions shows that the transaction id
// has finished. The node's acceptor may then forget id in the step in which the node starts, because
// the node sends its votes to itself too.
func isBelowWatermark(n *Node, id resource.ID) bool {
	return slices.ContainsFunc(n.Processes, func(p Process) bool {
		watermark := resource.Watermark{Below: p.Watermark, Above: p.AboveWatermark}
		return p.Transaction.Coordinator() == id.Coordinator() && p.FirstSeq <= id.Seq() && watermark.Covers(id.Seq())
	})
}
