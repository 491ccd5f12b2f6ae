package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// checkSend checks that the action of Zab.tla that sends this message is enabled. It ignores
// client and heartbeat messages, which the specification does not have.
func (x *stepChecker) checkSend(e *protocols.Send) {
	at, known := x.indexOf(e.To)
	if !known {
		return
	}
	switch m := e.Message.(type) {
	case zab.Ack:
		x.checkAck(e.To, m)
	case zab.Propose:
		x.checkProposal(e.To, at, m.Transaction, false)
	case zab.Commit:
		x.checkCommitMessage(e.To, at, m)
	case zab.CommitAndActivate:
		x.checkCommitMessage(e.To, at, zab.Commit(m))
	case zab.Inform:
		x.checkProposal(e.To, at, m.Transaction, true)
	case zab.InformAndActivate:
		x.checkProposal(e.To, at, m.Transaction, true)
	case zab.FollowerInfo:
		x.checkFollowerInfo(e.To, m)
	case zab.ObserverInfo:
		x.checkFollowerInfo(e.To, zab.FollowerInfo(m))
	case zab.LeaderInfo:
		x.checkLeaderInfo(e.To, at, m)
	case zab.AckEpoch:
		x.checkAckEpoch(e.To, m)
	case zab.Diff:
		x.checkSyncStart(e.To, at, "DIFF", m.Zxid, m.Nonce)
	case zab.Trunc:
		x.checkSyncStart(e.To, at, "TRUNC", m.Zxid, m.Nonce)
	case zab.Snap:
		x.checkSyncStart(e.To, at, "SNAP", m.Zxid, m.Nonce)
		did := func() i18n.Message { return x.describeSend(e.To, "SNAP(%v)", m.Zxid) }
		x.checkSnapshotConfig(m.Configuration, m.Zxid, LeaderProcessACKEPOCH, did)
	case zab.NewLeader:
		x.checkNewLeader(e.To, at, m)
	case zab.AckNewLeader:
		x.checkAckNewLeader(e.To, m)
	case zab.UpToDate:
		x.checkUpToDate(e.To, at, m)
	case zab.Notification:
		x.checkVote(e.To, &m)
	case zab.RepairReply:
		x.checkRepairReply(e.To, m)
	case zab.Close:
		if x.State != Following || e.To != x.Follower.Leader || m.Attempt != x.Follower.Attempt {
			x.onClose(at, m.Attempt)
		}
	}
}
