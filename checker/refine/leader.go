package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file holds the leader's actions. In the specification a leader counts itself in every quorum
// from the start. Here it counts itself only once the epoch or transaction is durable on its own
// disk.

// onCEpoch handles a CEPOCH, the message with which a follower connects to a leader. The first
// argument is the sender's index in the list of nodes. A leader processes the message at once; any
// other server keeps it until it becomes the leader.
func (x *stepChecker) onCEpoch(at int, m zab.FollowerInfo) {
	info := CEpoch{Attempt: m.Attempt, Accepted: m.AcceptedEpoch, Disk: m.Disk}
	switch x.State {
	case Leading:
		x.addLearner(at, info)
		x.chooseEpoch()
	case Following:
		if m.HandoverEpoch == 0 || m.HandoverEpoch != x.Follower.Epoch {
			return // A follower rejects CEPOCH, except during a leadership transfer.
		}
		x.PendingCEpochs[at] = info
	default:
		x.PendingCEpochs[at] = info
	}
}

// becomeLeader performs the Zab.tla action UpdateLeader, in which leader election picks this
// server. It then processes the connection requests (CEPOCH) that followers sent earlier.
func (x *stepChecker) becomeLeader() {
	if x.State != Looking {
		did := func() i18n.Message { return i18n.New("refine.did.lead") }
		x.deviate(UpdateLeader, did, i18n.New("refine.why.not-looking", "State", x.State))
	}
	x.State, x.Follower = Leading, FollowerState{}
	x.Leader = LeaderState{MaxReportedEpoch: x.AcceptedEpoch, Peers: make([]Peer, len(x.Nodes))}
	x.reportAction(UpdateLeader, 0, 0)
	if at, ok := x.indexOf(x.Self); ok {
		x.Leader.Peers[at].InCepochRecv = true
	}
	for at, info := range x.PendingCEpochs {
		if info.Attempt != 0 {
			x.addLearner(at, info)
			x.PendingCEpochs[at] = CEpoch{}
		}
	}
	x.chooseEpoch()
}

// addLearner registers a follower or observer that has connected to this leader, given its index in
// the list of nodes. This is the Zab.tla action LeaderProcessCEPOCH.
func (x *stepChecker) addLearner(at int, info CEpoch) {
	leader := &x.Leader
	p := &leader.Peers[at]
	if p.Disk != info.Disk {
		*p = Peer{Disk: info.Disk} // The server's earlier messages came from another disk, and no longer count.
	}
	*p = Peer{
		Attempt: info.Attempt, Stage: ReceivedCEPOCH, Disk: p.Disk,
		InCepochRecv: p.InCepochRecv, InAckeRecv: p.InAckeRecv, InAckldRecv: p.InAckldRecv,
	}
	if leader.Epoch == 0 {
		leader.MaxReportedEpoch, p.InCepochRecv = max(leader.MaxReportedEpoch, info.Accepted), true
	}
	x.reportAction(LeaderProcessCEPOCH, x.Nodes[at], 0)
}

// chooseEpoch sets the leader's new epoch to one above the highest epoch that followers have
// reported, as soon as a quorum has connected. This is the second half of the Zab.tla action
// LeaderProcessCEPOCH.
func (x *stepChecker) chooseEpoch() {
	leader := &x.Leader
	informed := func(p int) bool { return leader.Peers[p].InCepochRecv }
	if leader.Epoch == 0 && x.hasQuorum(informed) {
		leader.Epoch = leader.MaxReportedEpoch + 1
		x.AcceptedEpoch = leader.Epoch
	}
}

// removeLearner disconnects a follower or observer from the leader, like RemoveLearner in Zab.tla.
// The argument is its index in the list of nodes. The handshake messages that it has already sent
// still count towards their quorums.
func (x *stepChecker) removeLearner(at int) {
	p := &x.Leader.Peers[at]
	*p = Peer{InCepochRecv: p.InCepochRecv, InAckeRecv: p.InAckeRecv, InAckldRecv: p.InAckldRecv, Disk: p.Disk}
}

// onLearnerMessage updates the leader's Zab.tla variables when a follower or observer acknowledges
// the new epoch, NEWLEADER or a proposal. The first argument is the sender's index in the list of
// nodes. It ignores a message that no enabled action of Zab.tla would receive.
func (x *stepChecker) onLearnerMessage(at int, message protocols.Message) {
	leader := &x.Leader
	p := &leader.Peers[at]
	switch m := message.(type) {
	case zab.AckEpoch:
		if m.Epoch != leader.Epoch || m.Attempt != p.Attempt || p.Stage != SentNEWEPOCH {
			return
		}
		p.LastReported = m.LastZxid
		if !leader.EpochAccepted && (m.CurrentEpoch > x.Durable.Current || m.CurrentEpoch == x.Durable.Current && max(m.LastZxid, m.LastZxidBeforeDamage) > x.lastZxid()) {
			p.Stage = DeferredACKEPOCH
			return
		}
		p.InAckeRecv = p.InAckeRecv || m.CountsForQuorum
		x.acceptAckEpoch(at)
		x.finishDiscovery()
	case zab.AckNewLeader:
		if m.Epoch == leader.Epoch && m.Attempt == p.Attempt && p.Stage == SentNEWLEADER {
			p.Stage, p.InAckldRecv, p.LastAcked, p.Disk = ReceivedACKLD, true, m.Zxid, m.Disk
			x.reportAction(LeaderProcessACKLD, x.Nodes[at], m.Zxid)
		}
	case zab.Ack:
		if m.Epoch == leader.Epoch && p.Stage == ReceivedACKLD && m.Zxid > p.LastAcked && m.Zxid <= x.lastZxid() {
			p.LastAcked = m.Zxid
			x.reportAction(LeaderProcessACK, x.Nodes[at], m.Zxid)
		}
	}
}

// finishDiscovery makes the leader's history the initial history of the new epoch, as soon as a
// quorum has acknowledged the epoch. No server in that quorum has a more recent history. This is
// the second half of the Zab.tla action LeaderProcessACKEPOCH.
func (x *stepChecker) finishDiscovery() {
	leader := &x.Leader
	promised := func(p int) bool {
		return leader.Peers[p].InAckeRecv || x.isSelf(p) && x.Durable.Accepted >= leader.Epoch
	}
	if leader.EpochAccepted || leader.Epoch == 0 || !x.hasQuorum(promised) {
		return
	}
	leader.EpochAccepted = true
	x.endInitialHistory(leader.Epoch)
	for at := range leader.Peers {
		if leader.Peers[at].Stage == DeferredACKEPOCH {
			x.acceptAckEpoch(at)
		}
	}
}

// acceptAckEpoch records that the leader has processed a follower's acknowledgement of the new
// epoch. The argument is the follower's index in the list of nodes. This is the Zab.tla action
// LeaderProcessACKEPOCH.
func (x *stepChecker) acceptAckEpoch(at int) {
	p := &x.Leader.Peers[at]
	p.Stage = ReceivedACKEPOCH
	x.reportAction(LeaderProcessACKEPOCH, x.Nodes[at], p.LastReported)
}

// isSelf reports whether the given index in the list of nodes is that of the node being checked.
func (x *stepChecker) isSelf(position int) bool { return x.Nodes[position] == x.Self }

// checkLeaderInfo checks that the leader may send LEADERINFO, which announces its new epoch and is
// called NEWEPOCH in Zab.tla. The first two arguments are the receiver's ID and its index in the
// list of nodes.
func (x *stepChecker) checkLeaderInfo(to protocols.NodeID, at int, m zab.LeaderInfo) {
	did := func() i18n.Message { return x.describeSend(to, "LEADERINFO(%d)", m.Epoch) }
	leader := &x.Leader
	const action = LeaderProcessCEPOCH
	switch {
	case x.State != Leading || leader.Epoch == 0:
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "CEPOCH"))
		return
	case m.Epoch != leader.Epoch:
		x.deviate(action, did, i18n.New("refine.why.wrong-new-epoch", "Epoch", leader.Epoch))
	case leader.Peers[at].Stage != ReceivedCEPOCH || leader.Peers[at].Attempt != m.Attempt:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "CEPOCH"))
	case x.Durable.Accepted < m.Epoch:
		x.deviate(action, did, i18n.New("refine.why.durable-accepted-epoch", "Epoch", x.Durable.Accepted))
	}
	leader.Peers[at].Stage = SentNEWEPOCH
}

// checkSyncStart checks the message with which a leader starts to synchronize a follower or
// observer. The arguments are the receiver's ID, its index in the list of nodes, the type of
// message ("DIFF", "TRUNC" or "SNAP"), and the zxid at which the receiver's history will end after
// the message.
func (x *stepChecker) checkSyncStart(to protocols.NodeID, at int, mode string, common zab.Zxid) {
	did := func() i18n.Message { return x.describeSend(to, "%s(%v)", mode, common) }
	leader := &x.Leader
	const action = LeaderProcessACKEPOCH
	if x.State != Leading || !leader.EpochAccepted {
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "ACKEPOCH"))
		return
	}
	p := &leader.Peers[at]
	switch {
	case p.Stage != ReceivedACKEPOCH:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "ACKEPOCH"))
	case !x.hasTxn(common):
		x.deviate(action, did, i18n.New("refine.why.not-in-history", "Zxid", common))
	case mode == "DIFF" && common != p.LastReported:
		x.deviate(action, did, i18n.New("refine.why.learner-history-end", "Zxid", p.LastReported))
	case mode == "TRUNC" && (common >= p.LastReported || x.txnAfter(common) != nil && x.txnAfter(common).Zxid <= p.LastReported):
		x.deviate(action, did, i18n.New("refine.why.wrong-truncation", "Zxid", p.LastReported))
	case mode == "SNAP" && common != x.LastCommitted:
		x.deviate(action, did, i18n.New("refine.why.last-committed", "Zxid", x.LastCommitted))
	}
	p.Stage, p.LastSent = SendingHistory, common
}

// checkProposal checks that the leader may send a transaction in a PROPOSAL or, if the last
// argument is true, in an INFORM. The first two arguments are the receiver's ID and its index in
// the list of nodes. In Zab.tla the message is part of NEWLEADER during synchronization, and later
// the action LeaderBroadcastPROPOSE.
func (x *stepChecker) checkProposal(to protocols.NodeID, at int, record protocols.Record, informs bool) {
	t, _ := txnOf(record)
	did := func() i18n.Message {
		if informs {
			return x.describeSend(to, "INFORM(%v)", t.Zxid)
		}
		return x.describeSend(to, "PROPOSAL(%v)", t.Zxid)
	}
	const action = LeaderBroadcastPROPOSE
	if x.State != Leading || x.Leader.Peers[at].Stage < SendingHistory {
		x.deviate(action, did, i18n.New("refine.why.not-synchronizing-learner"))
		return
	}
	p := &x.Leader.Peers[at]
	next := x.txnAfter(p.LastSent)
	switch {
	case next == nil || !next.equal(&t):
		x.deviate(action, did, i18n.New("refine.why.not-next-proposal", "Sent", p.LastSent, "Next", describeNextTxn(next)))
	case informs:
		x.commitUpTo(t.Zxid, did)
	}
	p.LastSent = t.Zxid
	if p.Stage > SendingHistory {
		x.reportAction(action, to, t.Zxid)
	}
}

// checkNewLeader checks that the leader may send NEWLEADER to a follower or observer: it must
// already have sent that server its whole history. The first two arguments are the receiver's ID
// and its index in the list of nodes.
func (x *stepChecker) checkNewLeader(to protocols.NodeID, at int, m zab.NewLeader) {
	did := func() i18n.Message { return x.describeSend(to, "NEWLEADER(%d, %v)", m.Epoch, m.Zxid) }
	const action = LeaderProcessACKEPOCH
	if x.State != Leading || m.Epoch != x.Leader.Epoch {
		x.deviate(action, did, i18n.New("refine.why.not-leading", "Epoch", m.Epoch))
		return
	}
	switch p := &x.Leader.Peers[at]; {
	case p.Stage != SendingHistory || m.Attempt != p.Attempt:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "ACKEPOCH"))
	case p.LastSent != x.lastZxid() || m.Zxid != x.lastZxid():
		x.deviate(action, did, i18n.New("refine.why.history-incomplete", "Last", x.lastZxid(), "Sent", p.LastSent))
	default:
		p.Stage = SentNEWLEADER
	}
}

// checkEstablished checks a node's announcement that it is the established leader of an epoch: a
// quorum must have acknowledged NEWLEADER. This commits the epoch's initial history, as in the
// Zab.tla action LeaderProcessACKLD.
func (x *stepChecker) checkEstablished(epoch zab.Epoch) {
	did := func() i18n.Message { return i18n.New("refine.did.establish", "Epoch", epoch) }
	leader := &x.Leader
	const action = LeaderProcessACKLD
	switch {
	case x.State != Leading || !leader.EpochAccepted || leader.Epoch != epoch || leader.Established:
		x.deviate(action, did, i18n.New("refine.why.not-synchronizing"))
		return
	case !x.hasAdopted(epoch):
		x.deviate(action, did, i18n.New("refine.why.own-history-not-durable", "Epoch", epoch))
	case !x.hasQuorum(func(p int) bool { return leader.Peers[p].InAckldRecv || x.isSelf(p) }):
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "ACKLD"))
	}
	leader.Established, leader.Committed = true, x.lastZxid()
}

// checkBroadcast checks a leader's report that it is broadcasting a new transaction, and appends
// the transaction to the history. This is the Zab.tla action LeaderProcessRequest.
func (x *stepChecker) checkBroadcast(note *protocols.Note) {
	t, ok := txnOf(note.Value)
	did := func() i18n.Message { return i18n.New("refine.did.broadcast", "Zxid", t.Zxid) }
	leader := &x.Leader
	const action = LeaderProcessRequest
	counter := uint32(1)
	if last := x.lastZxid(); last.Epoch() == leader.Epoch {
		counter = last.Counter() + 1
	}
	want := zab.Zxid(leader.Epoch)<<32 | zab.Zxid(counter)
	switch {
	case x.State != Leading || !leader.Established:
		x.deviate(action, did, i18n.New("refine.why.not-established", "Epoch", note.Term))
		return
	case !ok || t.Zxid != want || zab.Epoch(note.Term) != leader.Epoch:
		x.deviate(action, did, i18n.New("refine.why.wrong-zxid", "Zxid", want))
		return
	}
	x.appendTxn(t)
	x.reportAction(action, 0, t.Zxid)
}

// checkUpToDate checks that the leader may send UPTODATE, which ends a follower's synchronization
// and is called COMMITLD in Zab.tla. The first two arguments are the receiver's ID and its index in
// the list of nodes.
func (x *stepChecker) checkUpToDate(to protocols.NodeID, at int, m zab.UpToDate) {
	did := func() i18n.Message { return x.describeSend(to, "UPTODATE(%v)", m.Committed) }
	const action = LeaderProcessACKLD
	if x.State != Leading || !x.Leader.Established {
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "ACKLD"))
		return
	}
	switch p := &x.Leader.Peers[at]; {
	case p.Stage != ReceivedACKLD || m.Attempt != p.Attempt:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "ACKLD"))
	case m.Committed > p.LastSent:
		x.deviate(action, did, i18n.New("refine.why.not-sent", "Zxid", p.LastSent))
	default:
		x.commitUpTo(m.Committed, did)
	}
}

// checkCommitMessage checks that the leader may send a COMMIT. The transaction must be committed,
// and must already have been sent to the receiver. The first two arguments are the receiver's ID
// and its index in the list of nodes.
func (x *stepChecker) checkCommitMessage(to protocols.NodeID, at int, m zab.Commit) {
	did := func() i18n.Message { return x.describeSend(to, "COMMIT(%v)", m.Zxid) }
	const action = LeaderProcessACK
	switch {
	case x.State != Leading || !x.Leader.Established || m.Epoch != x.Leader.Epoch:
		x.deviate(action, did, i18n.New("refine.why.not-established", "Epoch", m.Epoch))
	case m.Zxid > x.Leader.Peers[at].LastSent:
		x.deviate(action, did, i18n.New("refine.why.not-sent", "Zxid", x.Leader.Peers[at].LastSent))
	default:
		x.commitUpTo(m.Zxid, did)
	}
}

// commitUpTo commits all transactions up to the given zxid in the model of the leader, like the
// Zab.tla action LeaderProcessACK. An ACK covers all earlier transactions. If no quorum has
// acknowledged the zxid, it records a violation and returns false. The second argument describes,
// for that violation, what the node did that presupposed the commit.
func (x *stepChecker) commitUpTo(z zab.Zxid, did effectDescription) bool {
	leader := &x.Leader
	const action = LeaderProcessACK
	switch {
	case z <= leader.Committed:
		return true
	case !leader.Established || z.Epoch() != leader.Epoch || !x.hasTxn(z):
		x.deviate(action, did, i18n.New("refine.why.not-broadcast", "Zxid", z))
		return false
	}
	active, pending := x.configurations()
	if pending != nil && z >= pending.Zxid && leader.Committed < pending.Zxid {
		at := pending.Zxid
		if !x.isAckedByMajority(active, at) || !x.isAckedByMajority(pending, at) {
			x.deviate(action, did, i18n.New("refine.why.no-joint-quorum", "Zxid", at, "Acks", x.formatAckSet(at)))
			return false
		}
		leader.Committed, active = at, pending
	}
	if z > leader.Committed && !x.isAckedByMajority(active, z) {
		x.deviate(action, did, i18n.New("refine.why.no-ack-quorum", "Zxid", z, "Acks", x.formatAckSet(z)))
		return false
	}
	leader.Committed = max(leader.Committed, z)
	return true
}

// isAckedByMajority reports whether the leader knows that a majority of voters has the transaction
// with zxid z on disk. The voters are those that the reconfiguration transaction c lists.
func (x *stepChecker) isAckedByMajority(c *Txn, z zab.Zxid) bool {
	return x.hasMajority(c, func(p int) bool { return x.lastAckedBy(p) >= z })
}

// lastAckedBy returns the zxid of the last transaction that the leader knows to be durable on a
// server. The argument is that server's index in the list of nodes.
func (x *stepChecker) lastAckedBy(position int) zab.Zxid {
	if !x.isSelf(position) {
		return x.Leader.Peers[position].LastAcked
	}
	onDisk, _ := x.durableZxid()
	return onDisk
}
