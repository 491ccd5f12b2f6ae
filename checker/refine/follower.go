package refine

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file holds the follower's actions. The specification's NEWLEADER carries the leader's whole
// history. The implementation sends DIFF, TRUNC or SNAP, then proposals, and then NEWLEADER, so a
// follower can crash with a partly updated log.

// onLeaderMessage updates the specification's variables for a follower that receives a message from
// its leader. It ignores a message that no enabled action of Zab.tla would receive.
func (x *stepChecker) onLeaderMessage(message protocols.Message) {
	f := &x.Follower
	switch m := message.(type) {
	case zab.LeaderInfo:
		if m.Attempt == f.Attempt && f.Stage == SentCEPOCH && m.Epoch >= x.AcceptedEpoch {
			f.Epoch, f.Stage, f.EpochIsNew = m.Epoch, ReceivedNEWEPOCH, m.Epoch > x.AcceptedEpoch
			x.AcceptedEpoch = m.Epoch
		}
	case zab.Diff:
		if f.matches(m.Epoch, m.Attempt) && f.Stage == SentACKEPOCH && m.Zxid == x.lastZxid() && x.sharesPrefix(m) {
			x.discardDamagedTail()
			f.Stage = ReceivingHistory
		}
	case zab.Trunc:
		if f.matches(m.Epoch, m.Attempt) && f.Stage == SentACKEPOCH && x.sharesPrefix(zab.Diff(m)) {
			x.discardDamagedTail()
			x.truncateHistory(x.countUpTo(m.Zxid))
			f.Stage = ReceivingHistory
		}
	case zab.Snap:
		if f.matches(m.Epoch, m.Attempt) && f.Stage == SentACKEPOCH && (m.Zxid > x.lastZxid() || x.Diverged) {
			f.Stage, f.SnapshotZxid, f.SnapshotNonce = LoadingSnapshot, m.Zxid, m.Nonce
		}
	case zab.NewLeader:
		if f.matches(m.Epoch, m.Attempt) && f.Stage == ReceivingHistory && m.Zxid == x.lastZxid() {
			f.Stage, f.NewLeaderZxid = ReceivedNEWLEADER, m.Zxid
			x.endInitialHistory(f.Epoch)
		}
	case zab.UpToDate:
		if f.matches(m.Epoch, m.Attempt) && f.Stage == SentACKLD && m.Committed <= x.lastZxid() {
			f.Stage = ReceivedCOMMITLD
			x.mustDeliver, x.mustDeliverAction = m.Committed, FollowerProcessCOMMITLD
			x.reportAction(FollowerProcessCOMMITLD, f.Leader, m.Committed)
		}
	case zab.Propose:
		x.onPropose(m.Epoch, m.Transaction, ReceivingHistory)
	case zab.Inform:
		x.onInform(m)
	case zab.InformAndActivate:
		x.onInform(zab.Inform(m))
	case zab.Commit:
		x.onCommit(m)
	case zab.CommitAndActivate:
		x.onCommit(zab.Commit(m))
	}
}

// sharesPrefix reports whether the follower keeps its history up to m.Zxid, as a DIFF or TRUNC tells
// it to. It must have the leader's transaction at that zxid, and must not have delivered a later
// one. Both can fail only after disks were rolled back. A node may always refuse and ask for a
// snapshot instead.
func (x *stepChecker) sharesPrefix(m zab.Diff) bool {
	if !x.hasTxn(m.Zxid) || m.Zxid < x.LastCommitted || x.reports(protocols.Diverged) {
		return false
	}
	nonce := x.nonceAt(m.Zxid)
	return nonce == m.Nonce || nonce == 0 || m.Nonce == 0
}

// matches reports whether a message belongs to the follower's current connection to its leader,
// given the epoch and the number of the connection attempt that the message carries.
func (f *FollowerState) matches(epoch zab.Epoch, attempt uint64) bool {
	return epoch == f.Epoch && attempt == f.Attempt
}

// onPropose handles a proposal from the leader of epoch: it appends the transaction in record to
// the follower's history, and returns its zxid and true.
//
// It changes nothing and returns false in three cases: the follower is in another epoch, its
// handshake with the leader has not reached minStage, or the transaction would leave a gap in its
// history. After a gap, the node must leave its leader without writing the transaction.
func (x *stepChecker) onPropose(epoch zab.Epoch, record protocols.Record, minStage FollowerStage) (zab.Zxid, bool) {
	t, ok := txnOf(record)
	f := &x.Follower
	if !ok || epoch != f.Epoch || f.Stage < minStage || !isSuccessor(t.Zxid, x.lastZxid()) {
		return 0, false
	}
	x.appendTxn(t)
	return t.Zxid, true
}

// onInform handles an observer's INFORM as a PROPOSE followed by a COMMIT.
func (x *stepChecker) onInform(m zab.Inform) {
	if z, ok := x.onPropose(m.Epoch, m.Transaction, ReceivedNEWLEADER); ok {
		x.onCommit(zab.Commit{Epoch: m.Epoch, Zxid: z})
	}
}

// onCommit handles a COMMIT at a follower: it records that the follower must deliver all
// transactions up to that zxid before it handles another event. It ignores a COMMIT that arrives
// before the leader has ended synchronization (COMMITLD).
func (x *stepChecker) onCommit(m zab.Commit) {
	f := &x.Follower
	if m.Epoch != f.Epoch || f.Stage < ReceivedCOMMITLD || m.Zxid > x.lastZxid() {
		return
	}
	x.mustDeliver, x.mustDeliverAction = m.Zxid, FollowerProcessCOMMIT
	x.reportAction(FollowerProcessCOMMIT, f.Leader, m.Zxid)
}

// checkFollowerInfo checks that the node may send FOLLOWERINFO, with which it connects to a leader.
// In Zab.tla that is the action FollowLeader followed by ConnectAndFollowerSendCEPOCH.
func (x *stepChecker) checkFollowerInfo(to protocols.NodeID, m zab.FollowerInfo) {
	did := func() i18n.Message { return x.describeSend(to, "FOLLOWERINFO(%d)", m.AcceptedEpoch) }
	switch {
	case x.State != Looking:
		x.deviate(Connect, did, i18n.New("refine.why.not-looking", "State", x.State))
	case m.AcceptedEpoch < x.AcceptedEpoch || m.AcceptedEpoch > max(x.AcceptedEpoch, x.ChoosableEpoch):
		x.deviate(Connect, did, i18n.New("refine.why.accepted-epoch", "Epoch", x.AcceptedEpoch))
	case m.Disk != x.Disk:
		x.deviate(Connect, did, i18n.New("refine.why.other-disk", "Disk", x.Disk))
	}
	x.AcceptedEpoch, x.ChoosableEpoch = m.AcceptedEpoch, 0
	x.State = Following
	x.Follower = FollowerState{Leader: to, Attempt: m.Attempt, Stage: SentCEPOCH}
	x.reportAction(Connect, to, 0)
}

// checkAckEpoch checks the sending of ACKEPOCH, which is the action FollowerProcessNEWEPOCH. The
// epochs and the history that the message reports must be durable.
func (x *stepChecker) checkAckEpoch(to protocols.NodeID, m zab.AckEpoch) {
	did := func() i18n.Message { return x.describeSend(to, "ACKEPOCH(%d, %v)", m.CurrentEpoch, m.LastZxid) }
	f := &x.Follower
	onDisk, durableKnown := x.durableZxid()
	const action = FollowerProcessNEWEPOCH
	switch {
	case to != f.Leader || f.Stage != ReceivedNEWEPOCH || !f.matches(m.Epoch, m.Attempt):
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", fmt.Sprintf("NEWEPOCH(%d)", m.Epoch)))
	case x.Durable.Accepted < m.Epoch:
		x.deviate(action, did, i18n.New("refine.why.durable-accepted-epoch", "Epoch", x.Durable.Accepted))
	case m.LastZxid != x.lastZxid():
		x.deviate(action, did, i18n.New("refine.why.history-end", "Zxid", x.lastZxid()))
	case m.CountsForQuorum && !f.EpochIsNew:
		x.deviate(action, did, i18n.New("refine.why.must-not-count", "Epoch", m.Epoch))
	case m.LastZxidBeforeDamage < x.Damage.LastZxid:
		x.deviate(action, did, i18n.New("refine.why.still-damaged", "Zxid", x.Damage.LastZxid))
	case m.CurrentEpoch != x.CurrentEpoch:
		x.deviate(action, did, i18n.New("refine.why.current-epoch", "Epoch", x.CurrentEpoch))
	case m.CountsForQuorum && (!durableKnown || onDisk != m.LastZxid || x.Durable.Current != m.CurrentEpoch):
		x.deviate(action, did, i18n.New("refine.why.values-not-durable"))
	}
	f.Stage = SentACKEPOCH
	x.reportAction(action, to, m.LastZxid)
}

// checkAckNewLeader checks that a follower may acknowledge NEWLEADER. In Zab.tla that is the action
// FollowerProcessNEWLEADER, followed by FollowerProcessPROPOSE if the acknowledgement also covers
// later proposals.
func (x *stepChecker) checkAckNewLeader(to protocols.NodeID, m zab.AckNewLeader) {
	did := func() i18n.Message { return x.describeSend(to, "ACK-NEWLEADER(%d, %v)", m.Epoch, m.Zxid) }
	f := &x.Follower
	onDisk, durableKnown := x.durableZxid()
	const action = FollowerProcessNEWLEADER
	switch {
	case to != f.Leader || f.Stage != ReceivedNEWLEADER || !f.matches(m.Epoch, m.Attempt):
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", fmt.Sprintf("NEWLEADER(%d)", m.Epoch)))
	case !x.hasAdopted(m.Epoch):
		x.deviate(action, did, i18n.New("refine.why.newleader-not-durable", "Zxid", f.NewLeaderZxid, "Epoch", m.Epoch))
	case m.Zxid < f.NewLeaderZxid || m.Zxid > x.lastZxid() || !durableKnown || onDisk < m.Zxid:
		x.deviate(action, did, i18n.New("refine.why.wrong-newleader-zxid", "Zxid", f.NewLeaderZxid, "Durable", x.describeDurableHistory()))
	}
	x.reportAction(action, to, f.NewLeaderZxid)
	if m.Zxid > f.NewLeaderZxid {
		x.reportAction(FollowerProcessPROPOSE, to, m.Zxid)
	}
	f.Stage, f.LastAcked, f.NewLeaderZxid = SentACKLD, m.Zxid, 0
}

// checkAck checks that Zab's TLA+ specification allows a follower to send the ACK m. Sending it
// corresponds to the specification's action FollowerProcessPROPOSE, for one or more transactions.
// Those transactions must be durable.
func (x *stepChecker) checkAck(to protocols.NodeID, m zab.Ack) {
	did := func() i18n.Message { return x.describeSend(to, "ACK(%v)", m.Zxid) }
	f := &x.Follower
	onDisk, durableKnown := x.durableZxid()
	const action = FollowerProcessPROPOSE
	switch {
	case to != f.Leader || m.Epoch != f.Epoch || f.Stage < SentACKEPOCH:
		x.deviate(action, did, i18n.New("refine.why.not-following", "Epoch", m.Epoch))
	case f.Stage < SentACKLD:
		x.deviate(action, did, i18n.New("refine.why.newleader-not-acked"))
	case m.Zxid <= f.LastAcked || !x.hasTxn(m.Zxid):
		x.deviate(action, did, i18n.New("refine.why.no-pending-proposal", "Zxid", m.Zxid, "Last", x.lastZxid(), "Acked", f.LastAcked))
	case !durableKnown || onDisk < m.Zxid:
		x.deviate(action, did, i18n.New("refine.why.txn-not-durable", "Durable", x.describeDurableHistory()))
	}
	x.reportAction(action, to, m.Zxid)
	f.LastAcked = m.Zxid
}
