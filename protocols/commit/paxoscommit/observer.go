package paxoscommit

import (
	"slices"

	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol.
type observer struct {
	// acceptors and leaders follow the node's ballots in those two roles.
	acceptors, leaders txnmanager.BallotHistory
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	if s.Boot != nil {
		if previous, ok := s.Boot.Previous.(*Node); ok && n.CheckRecovery(s, &previous.Site) {
			checkRecovery(s, n, previous)
		}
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
	switch _, message := s.Received(); m := message.(type) {
	case Phase1a:
		o.acceptors.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase2a:
		o.acceptors.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase1b:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
	case Phase2b:
		o.leaders.CheckMessage(s, m.Transaction, m.Ballot)
	}
}

// checkRecovery checks that a node that has just started has its acceptors' promises and values,
// and the ballots of the transactions that they have forgotten.
func checkRecovery(s *steprule.Step, n, previous *Node) {
	for _, before := range previous.Acceptors {
		if before.Promised > 0 || before.Values != nil {
			after := n.Acceptors.Find(before.Transaction)
			ok := after != nil && after.Promised >= before.Promised && (after.Ballot > before.Ballot || after.Ballot == before.Ballot && slices.Equal(after.Values, before.Values))
			txnmanager.RequireRecoveredTransaction(s, ok, before.Transaction)
		}
	}
	for _, branch := range n.Store.PreparedBranches() {
		txnmanager.RequireRecoveredTransaction(s, n.Processes.Find(branch.Transaction) != nil, branch.Transaction)
	}
	for _, floor := range previous.Floors {
		if ballot := n.floorBallot(resource.NewID(floor.Coordinator, floor.MaxSeq)); len(previous.Journal.Unforced) == 0 {
			steprule.RequireRecovered(s, ballot >= floor.Ballot, "Floors.Ballot", ballot, floor.Ballot)
		}
	}
}
