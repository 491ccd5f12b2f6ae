package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/zab"
)

// In Zab.tla a server handles a message completely in one action, and gives up a leader only by a
// timeout. This file checks that a node leaves out no part of an action. Such a bug breaks no
// invariant: clients only wait longer, until another message or an election hides it.

// checkActionCompleted checks that the node has done all that the step's event requires. A follower
// delivers what its leader has committed and acknowledges what has become durable, and a leader
// commits what a quorum has acknowledged.
func (x *stepChecker) checkActionCompleted() {
	if !x.deviation.IsZero() || x.leftRole {
		return
	}
	delivered := func() i18n.Message { return i18n.New("refine.did.stop-delivering", "Zxid", x.LastCommitted) }
	_, persisted := x.event.(protocols.Persisted)
	switch {
	case x.mustDeliver > x.LastCommitted:
		x.deviate(x.mustDeliverAction, delivered, i18n.New("refine.why.must-deliver", "Zxid", x.mustDeliver))
	case x.Leader.Established && (persisted || x.gotAck):
		if next := x.txnAfter(x.LastCommitted); next != nil && x.isCommittable(next.Zxid) {
			x.deviate(LeaderProcessACK, delivered, i18n.New("refine.why.must-deliver", "Zxid", next.Zxid))
		}
	case persisted && x.Follower.Stage >= SentACKLD && x.isVoter():
		if durable, _ := x.durableZxid(); durable > x.Follower.LastAcked {
			did := func() i18n.Message { return i18n.New("refine.did.stop-acknowledging", "Zxid", x.Follower.LastAcked) }
			x.deviate(FollowerProcessPROPOSE, did, x.describeDurableHistory())
		}
	}
}

// isCommittable reports whether the quorums that the transaction z needs have acknowledged it.
func (x *stepChecker) isCommittable(z zab.Zxid) bool {
	active, pending := x.configurations()
	return x.isAckedByMajority(active, z) && (pending == nil || z < pending.Zxid || x.isAckedByMajority(pending, z))
}

// checkLeaderAbandoned checks a node's report that it gives up its role. A message of its leader is
// no reason for a follower to do so, unless the message closes the connection, offers an outdated
// epoch, shows that the histories have diverged, or is a vote for another node before the epoch is
// offered. Otherwise one of the two nodes has a bug.
func (x *stepChecker) checkLeaderAbandoned() {
	received, ok := x.event.(protocols.Received)
	if !ok || x.State != Following || received.From != x.Follower.Leader || x.reports(protocols.Diverged) || x.reports(grayfailure.DiskStalled) {
		return
	}
	switch m := received.Message.(type) {
	case zab.Close:
		return
	case zab.LeaderInfo:
		if x.Follower.Stage == SentCEPOCH {
			return
		}
	case zab.Notification:
		if m.State == zab.Looking && m.Vote.Leader != received.From && x.Follower.Stage <= SentCEPOCH {
			return
		}
	}
	x.deviate(Timeout, func() i18n.Message { return i18n.New("refine.did.leave") }, i18n.New("refine.why.message-rejected"))
}

// checkHandOver checks a leader's report that it hands over to a successor. It must have committed
// all its proposals.
func (x *stepChecker) checkHandOver() {
	if x.LastCommitted != x.lastZxid() {
		x.deviate(Timeout, func() i18n.Message { return i18n.New("refine.did.hand-over") }, i18n.New("refine.why.last-committed", "Zxid", x.LastCommitted))
	}
}
