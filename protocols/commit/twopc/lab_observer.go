package twopc

import (
	"slices"

	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of a node against the rules of package steprule. It takes no part in
// the protocol.
type observer struct{}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return observer{} }

// Observe checks what a node knows after a restart, and that a coordinator decides on the last vote.
func (observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	n.CheckPreparedRecords(s)
	if previous, ok := steprule.PreviousNode[*Node](s); ok && n.CheckRecovery(s, &previous.Site) {
		checkRecovery(s, n, previous)
	}
	_, message := s.Received()
	if m, ok := message.(Vote); ok {
		if t := n.Transactions.Find(m.Transaction); t != nil && t.Stage == StageVoting {
			lacksVote := slices.ContainsFunc(t.Participants, func(p ParticipantStatus) bool { return p.Vote == "" })
			steprule.Require(s, steprule.CommitProgress, lacksVote, "steprule.progress.transaction", t.ID, 0)
		}
	}
}

// checkRecovery checks that a node that has just started is in doubt about what it has prepared,
// and knows the logged decisions that others have not acknowledged.
func checkRecovery(s *steprule.Step, n, previous *Node) {
	for _, branch := range n.Store.PreparedBranches() {
		_, isInDoubt := n.InDoubt[branch.Transaction]
		txnmanager.RequireRecoveredTransaction(s, isInDoubt || n.Coordinates(branch.Transaction), branch.Transaction)
	}
	for _, before := range previous.Transactions {
		isAwaited := slices.ContainsFunc(before.Participants, func(p ParticipantStatus) bool { return p.NeedsDecision && !p.Acked && p.Node != n.Self })
		if before.Stage == StageAnnouncing && n.Settings.mustLog(before.Decision) && isAwaited {
			after := n.Transactions.Find(before.ID)
			txnmanager.RequireRecoveredTransaction(s, after != nil && after.Decision == before.Decision, before.ID)
		}
	}
}
