package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zab"
)

// sent checks a message against the actions that send it. The specification has no
// election, client or heartbeat messages.
func (x *step) sent(e *protocols.Send) {
	at, known := x.position(e.To)
	if !known {
		return
	}
	switch m := e.Message.(type) {
	case zab.Ack:
		x.ack(e.To, m)
	case zab.Propose:
		x.propose(e.To, at, m.Transaction, false)
	case zab.Commit:
		x.tellCommit(e.To, at, m)
	case zab.CommitAndActivate:
		x.tellCommit(e.To, at, zab.Commit(m))
	case zab.Inform:
		x.propose(e.To, at, m.Transaction, true)
	case zab.InformAndActivate:
		x.propose(e.To, at, m.Transaction, true)
	case zab.FollowerInfo:
		x.connect(e.To, m)
	case zab.ObserverInfo:
		x.connect(e.To, zab.FollowerInfo(m))
	case zab.LeaderInfo:
		x.invite(e.To, at, m)
	case zab.AckEpoch:
		x.ackEpoch(e.To, m)
	case zab.Diff:
		x.synchronize(e.To, at, "DIFF", m.Zxid)
	case zab.Trunc:
		x.synchronize(e.To, at, "TRUNC", m.Zxid)
	case zab.Snap:
		x.synchronize(e.To, at, "SNAP", m.Zxid)
	case zab.NewLeader:
		x.newLeader(e.To, at, m)
	case zab.AckNewLeader:
		x.ackNewLeader(e.To, m)
	case zab.UpToDate:
		x.welcome(e.To, at, m)
	case zab.Close:
		if x.State != Following || e.To != x.Session.Leader || m.Attempt != x.Session.Attempt {
			x.closed(at, m.Attempt)
		}
	}
}
