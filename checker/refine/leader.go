package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file holds the leader's actions. In the specification a leader counts itself in every quorum
// from the start. Here it counts itself only once the epoch or transaction is durable on its own
// disk.

// onCEpoch handles a CEPOCH, the message with which the follower x.Nodes[peerIndex] connects to a
// leader. A leader processes the message at once. A server that is looking for a leader keeps it in
// case it is elected. A follower ignores it, except during a leadership transfer.
func (x *stepChecker) onCEpoch(peerIndex int, m zab.FollowerInfo) {
	info := CEpoch{Attempt: m.Attempt, Accepted: m.AcceptedEpoch, Disk: m.Disk}
	switch x.State {
	case Leading:
		x.addLearner(peerIndex, info)
		x.chooseEpoch()
	case Following:
		if m.HandoverEpoch == 0 || m.HandoverEpoch != x.Follower.Epoch {
			return // A follower rejects CEPOCH, except during a leadership transfer.
		}
		x.PendingCEpochs[peerIndex] = info
	default:
		x.PendingCEpochs[peerIndex] = info
	}
}

// becomeLeader performs the Zab.tla action UpdateLeader, in which leader election picks this
// server. It then processes the connection requests (CEPOCH) that followers sent earlier.
func (x *stepChecker) becomeLeader() {
	did := func() i18n.Message { return i18n.New("refine.did.lead") }
	switch {
	case x.State != Looking:
		x.deviate(UpdateLeader, did, i18n.New("refine.why.not-looking", "State", x.State))
	case x.Damage.LastZxid != 0:
		x.deviate(UpdateLeader, did, i18n.New("refine.why.still-damaged", "Zxid", x.Damage.LastZxid))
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

// addLearner records that x.Nodes[peerIndex], a follower or observer, has connected to this leader
// and sent the CEPOCH message info. This is the action LeaderProcessCEPOCH of the specification
// Zab.tla.
func (x *stepChecker) addLearner(peerIndex int, info CEpoch) {
	leader := &x.Leader
	p := &leader.Peers[peerIndex]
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
	x.reportAction(LeaderProcessCEPOCH, x.Nodes[peerIndex], 0)
}

// chooseEpoch allows the leader to choose its new epoch as soon as a quorum has connected: one above
// the highest acceptedEpoch of itself and its followers. This is the second half of the Zab.tla
// action LeaderProcessCEPOCH. A leader with a slow disk may wait for more followers, or give up,
// before it chooses. So the choice is known only when it is written; see onEpochsWritten.
func (x *stepChecker) chooseEpoch() {
	leader := &x.Leader
	informed := func(p int) bool { return leader.Peers[p].InCepochRecv }
	if leader.Epoch != 0 || !x.hasQuorum(informed) {
		return
	}
	// An epoch from an earlier attempt to lead may have been written since this one began.
	leader.MaxReportedEpoch = max(leader.MaxReportedEpoch, x.AcceptedEpoch)
	if leader.MinEpoch == 0 {
		leader.MinEpoch = leader.MaxReportedEpoch + 1
		x.ChoosableEpoch++ // The node may have chosen that epoch in an earlier attempt to lead.
	}
	x.ChoosableEpoch = max(x.ChoosableEpoch, leader.MaxReportedEpoch+1)
}

// onEpochsWritten is called after a batch of writes, which shows any epoch that the node has chosen
// as a leader.
func (x *stepChecker) onEpochsWritten() {
	x.AcceptedEpoch, x.ChoosableEpoch = max(x.AcceptedEpoch, x.Written.Accepted), 0
	switch leader := &x.Leader; {
	case leader.MinEpoch == 0:
	case x.Written.Accepted >= leader.MinEpoch:
		leader.Epoch, leader.MinEpoch, leader.MaxReportedEpoch = x.Written.Accepted, 0, 0
	default:
		x.chooseEpoch()
	}
}

// removeLearner disconnects the follower or observer x.Nodes[peerIndex] from the leader, like
// RemoveLearner in Zab.tla. The handshake messages that the peer has already sent still count
// towards their quorums.
func (x *stepChecker) removeLearner(peerIndex int) {
	p := &x.Leader.Peers[peerIndex]
	*p = Peer{InCepochRecv: p.InCepochRecv, InAckeRecv: p.InAckeRecv, InAckldRecv: p.InAckldRecv, Disk: p.Disk}
}

// onLearnerMessage updates the leader's Zab.tla variables when the follower or observer
// x.Nodes[peerIndex] acknowledges the new epoch, NEWLEADER or a proposal. It ignores a message that
// no enabled action of Zab.tla would receive.
func (x *stepChecker) onLearnerMessage(peerIndex int, message protocols.Message) {
	leader := &x.Leader
	p := &leader.Peers[peerIndex]
	switch m := message.(type) {
	case zab.AckEpoch:
		if m.Epoch != leader.Epoch || m.Attempt != p.Attempt || p.Stage != SentNEWEPOCH {
			return
		}
		p.LastReported = m.LastZxid
		if !leader.EpochAccepted && x.isAheadOfLeader(peerIndex, m) {
			p.Stage = DeferredACKEPOCH
			return
		}
		p.InAckeRecv = p.InAckeRecv || m.CountsForQuorum
		x.acceptAckEpoch(peerIndex)
		x.finishDiscovery()
	case zab.AckNewLeader:
		if m.Epoch == leader.Epoch && m.Attempt == p.Attempt && p.Stage == SentNEWLEADER {
			p.Stage, p.InAckldRecv, p.LastAcked = ReceivedACKLD, true, m.Zxid
			x.gotAck = true
			x.reportAction(LeaderProcessACKLD, x.Nodes[peerIndex], m.Zxid)
		}
	case zab.Ack:
		if m.Epoch == leader.Epoch && p.Stage == ReceivedACKLD && m.Zxid > p.LastAcked && m.Zxid <= x.lastZxid() {
			p.LastAcked, x.gotAck = m.Zxid, true
			x.reportAction(LeaderProcessACK, x.Nodes[peerIndex], m.Zxid)
		}
	}
}

// isAheadOfLeader reports whether x.Nodes[peerIndex], the sender of m, has a more recent history
// than the leader. The history of a server that gets its vote from the proposed configuration
// matters only if it reaches that configuration.
func (x *stepChecker) isAheadOfLeader(peerIndex int, m zab.AckEpoch) bool {
	id, disk, last := x.Nodes[peerIndex], x.diskOf(peerIndex), max(m.LastZxid, m.LastZxidBeforeDamage)
	if last < x.PendingConfig.Zxid && x.PendingConfig.hasVoter(id, disk) && !x.ActiveConfig.hasVoter(id, disk) {
		return false
	}
	return m.CurrentEpoch > x.CurrentEpoch || m.CurrentEpoch == x.CurrentEpoch && last > x.lastZxid()
}

// finishDiscovery makes the leader's history the initial history of the new epoch, as soon as a
// quorum has acknowledged the epoch. No server in that quorum is ahead of the leader. This is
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

// acceptAckEpoch records that the leader has processed the acknowledgement of its new epoch by the
// follower x.Nodes[peerIndex]. This is the Zab.tla action LeaderProcessACKEPOCH.
func (x *stepChecker) acceptAckEpoch(peerIndex int) {
	p := &x.Leader.Peers[peerIndex]
	p.Stage = ReceivedACKEPOCH
	x.reportAction(LeaderProcessACKEPOCH, x.Nodes[peerIndex], p.LastReported)
}

// isSelf reports whether x.Nodes[nodeIndex] is the node whose step is being checked against the
// specification Zab.tla.
func (x *stepChecker) isSelf(nodeIndex int) bool { return x.Nodes[nodeIndex] == x.Self }

// checkLeaderInfo checks that the leader may send LEADERINFO to peer. That message announces the
// leader's new epoch, and is called NEWEPOCH in Zab.tla. peerIndex is the index of peer in x.Nodes.
func (x *stepChecker) checkLeaderInfo(peer protocols.NodeID, peerIndex int, m zab.LeaderInfo) {
	did := func() i18n.Message { return x.describeSend(peer, "LEADERINFO(%d)", m.Epoch) }
	leader := &x.Leader
	const action = LeaderProcessCEPOCH
	epoch := max(leader.Epoch, leader.MinEpoch)
	switch {
	case x.State != Leading || epoch == 0:
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "CEPOCH"))
		return
	case m.Epoch != epoch:
		x.deviate(action, did, i18n.New("refine.why.wrong-new-epoch", "Epoch", epoch))
	case leader.Peers[peerIndex].Stage != ReceivedCEPOCH || leader.Peers[peerIndex].Attempt != m.Attempt:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "CEPOCH"))
	case x.Durable.Accepted < m.Epoch:
		x.deviate(action, did, i18n.New("refine.why.durable-accepted-epoch", "Epoch", x.Durable.Accepted))
	}
	leader.Peers[peerIndex].Stage = SentNEWEPOCH
}

// checkSyncStart checks the message with which a leader starts to synchronize peer, a follower or
// observer. peerIndex is the index of peer in x.Nodes. mode is the type of message: "DIFF", "TRUNC"
// or "SNAP". syncZxid is the zxid at which peer's history will end after the message, and
// nonce is what the message gives as the nonce of that transaction.
func (x *stepChecker) checkSyncStart(peer protocols.NodeID, peerIndex int, mode string, syncZxid zab.Zxid, nonce protocols.Nonce) {
	did := func() i18n.Message { return x.describeSend(peer, "%s(%v)", mode, syncZxid) }
	leader := &x.Leader
	const action = LeaderProcessACKEPOCH
	if x.State != Leading || !leader.EpochAccepted {
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "ACKEPOCH"))
		return
	}
	p := &leader.Peers[peerIndex]
	switch {
	case p.Stage != ReceivedACKEPOCH:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "ACKEPOCH"))
	case !x.hasTxn(syncZxid):
		x.deviate(action, did, i18n.New("refine.why.not-in-history", "Zxid", syncZxid))
	case nonce != x.nonceAt(syncZxid):
		x.deviate(action, did, i18n.New("refine.why.different-txn"))
	case mode == "DIFF" && syncZxid != p.LastReported:
		x.deviate(action, did, i18n.New("refine.why.learner-history-end", "Zxid", p.LastReported))
	case mode == "TRUNC" && (syncZxid >= p.LastReported || x.txnAfter(syncZxid) != nil && x.txnAfter(syncZxid).Zxid <= p.LastReported):
		x.deviate(action, did, i18n.New("refine.why.wrong-truncation", "Zxid", p.LastReported))
	case mode == "SNAP" && syncZxid != x.LastCommitted:
		x.deviate(action, did, i18n.New("refine.why.last-committed", "Zxid", x.LastCommitted))
	}
	p.Stage, p.LastSent = SendingHistory, syncZxid
}

// checkProposal checks that the specification Zab.tla allows the leader to send a transaction to
// peer. record holds the transaction, and peerIndex is the index of peer in x.Nodes. The message is
// an INFORM if isInform is true, and otherwise a PROPOSAL.
//
// During synchronization, the message corresponds to a part of the specification's NEWLEADER
// message. Afterwards it corresponds to the action LeaderBroadcastPROPOSE.
func (x *stepChecker) checkProposal(peer protocols.NodeID, peerIndex int, record protocols.Record, isInform bool) {
	t, _ := txnOf(record)
	did := func() i18n.Message {
		if isInform {
			return x.describeSend(peer, "INFORM(%v)", t.Zxid)
		}
		return x.describeSend(peer, "PROPOSAL(%v)", t.Zxid)
	}
	const action = LeaderBroadcastPROPOSE
	if x.State != Leading || x.Leader.Peers[peerIndex].Stage < SendingHistory {
		x.deviate(action, did, i18n.New("refine.why.not-synchronizing-learner"))
		return
	}
	p := &x.Leader.Peers[peerIndex]
	next := x.txnAfter(p.LastSent)
	switch {
	case next == nil || !next.equal(&t):
		x.deviate(action, did, i18n.New("refine.why.not-next-proposal", "Sent", p.LastSent, "Next", describeNextTxn(next)))
	case isInform:
		x.commitUpTo(t.Zxid, did)
	}
	p.LastSent = t.Zxid
	if p.Stage > SendingHistory {
		x.reportAction(action, peer, t.Zxid)
	}
}

// checkNewLeader checks that the leader may send NEWLEADER to peer, a follower or observer. The
// leader must already have sent peer its whole history. peerIndex is the index of peer in x.Nodes.
func (x *stepChecker) checkNewLeader(peer protocols.NodeID, peerIndex int, m zab.NewLeader) {
	did := func() i18n.Message { return x.describeSend(peer, "NEWLEADER(%d, %v)", m.Epoch, m.Zxid) }
	const action = LeaderProcessACKEPOCH
	if x.State != Leading || m.Epoch != x.Leader.Epoch {
		x.deviate(action, did, i18n.New("refine.why.not-leading", "Epoch", m.Epoch))
		return
	}
	switch p := &x.Leader.Peers[peerIndex]; {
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
	if t.Members != nil {
		x.checkReconfiguration(&t, did)
	}
	x.appendTxn(t)
	x.reportAction(action, 0, t.Zxid)
}

// checkUpToDate checks that the leader may send UPTODATE to peer. That message ends a follower's
// synchronization, and is called COMMITLD in Zab.tla. peerIndex is the index of peer in x.Nodes.
func (x *stepChecker) checkUpToDate(peer protocols.NodeID, peerIndex int, m zab.UpToDate) {
	did := func() i18n.Message { return x.describeSend(peer, "UPTODATE(%v)", m.Committed) }
	const action = LeaderProcessACKLD
	if x.State != Leading || !x.Leader.Established {
		x.deviate(action, did, i18n.New("refine.why.no-quorum", "Message", "ACKLD"))
		return
	}
	switch p := &x.Leader.Peers[peerIndex]; {
	case p.Stage != ReceivedACKLD || m.Attempt != p.Attempt:
		x.deviate(action, did, i18n.New("refine.why.no-pending-message", "Message", "ACKLD"))
	case m.Committed > p.LastSent:
		x.deviate(action, did, i18n.New("refine.why.not-sent", "Zxid", p.LastSent))
	default:
		x.commitUpTo(m.Committed, did)
	}
}

// checkCommitMessage checks that the leader may send a COMMIT to peer. The transaction must be
// committed, and must already have been sent to peer. peerIndex is the index of peer in x.Nodes.
func (x *stepChecker) checkCommitMessage(peer protocols.NodeID, peerIndex int, m zab.Commit) {
	did := func() i18n.Message { return x.describeSend(peer, "COMMIT(%v)", m.Zxid) }
	const action = LeaderProcessACK
	switch {
	case x.State != Leading || !x.Leader.Established || m.Epoch != x.Leader.Epoch:
		x.deviate(action, did, i18n.New("refine.why.not-established", "Epoch", m.Epoch))
	case m.Zxid > x.Leader.Peers[peerIndex].LastSent:
		x.deviate(action, did, i18n.New("refine.why.not-sent", "Zxid", x.Leader.Peers[peerIndex].LastSent))
	default:
		x.commitUpTo(m.Zxid, did)
	}
}

// commitUpTo marks all transactions up to zxid z as committed at the leader, like the Zab.tla
// action LeaderProcessACK. It is called when the node does something that requires z to be
// committed, such as sending COMMIT. If no quorum has acknowledged z, it records a violation and
// returns false; describeEffect then says what the node did.
func (x *stepChecker) commitUpTo(z zab.Zxid, describeEffect effectDescription) bool {
	leader := &x.Leader
	const action = LeaderProcessACK
	switch {
	case z <= leader.Committed:
		return true
	case !leader.Established || z.Epoch() != leader.Epoch || !x.hasTxn(z):
		x.deviate(action, describeEffect, i18n.New("refine.why.not-broadcast", "Zxid", z))
		return false
	}
	active, pending := x.configurations()
	if pending != nil && z >= pending.Zxid && leader.Committed < pending.Zxid {
		at := pending.Zxid
		if !x.isAckedByMajority(active, at) || !x.isAckedByMajority(pending, at) {
			x.deviate(action, describeEffect, i18n.New("refine.why.no-joint-quorum", "Zxid", at, "Acks", x.formatAckSet(at)))
			return false
		}
		leader.Committed, active = at, pending
	}
	if z > leader.Committed && !x.isAckedByMajority(active, z) {
		x.deviate(action, describeEffect, i18n.New("refine.why.no-ack-quorum", "Zxid", z, "Acks", x.formatAckSet(z)))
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

// lastAckedBy returns the zxid of the last transaction that the leader knows to be durable on the
// server x.Nodes[nodeIndex].
func (x *stepChecker) lastAckedBy(nodeIndex int) zab.Zxid {
	if !x.isSelf(nodeIndex) {
		return x.Leader.Peers[nodeIndex].LastAcked
	}
	onDisk, _ := x.durableZxid()
	return onDisk
}
