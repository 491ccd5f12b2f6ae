package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// Broadcast must commit a transaction only when a quorum has it on disk, and in zxid order;
// and it must deliver committed transactions in that order everywhere. Links are FIFO and
// ACKs cumulative, so a learner's last ACK is enough.

// broadcast makes the leader log a client's command as the next transaction of its epoch, and
// propose it to the followers. The parameter request is the sequence number that the client gave to
// the command. The method does nothing if the leader has stopped proposing in
// order to hand over to a successor.
func (n *Node) broadcast(
	client protocols.ClientID, request uint64, command protocols.Command, out *protocols.Effects,
) {
	leading := &n.Leading
	if n.isHandingOver() {
		return
	}
	protocols.Assert(n.Role == LeadingFollowers && n.Phase == Broadcast, "only an established leader broadcasts")
	protocols.Assert(leading.Epoch == n.AcceptedEpoch, "a leader broadcasts only while it has accepted no later epoch")
	protocols.Assert(leading.Epoch == n.CurrentEpoch, "a leader broadcasts only on top of its epoch's initial history")
	leading.Counter++
	zxid := makeZxid(leading.Epoch, leading.Counter)
	made := Transaction{Zxid: zxid, Nonce: leading.Nonce, Client: client, Request: request, Command: command}
	var transaction protocols.Record = made
	n.appendLog(&made, transaction, out)
	out.Note(protocols.Note{
		Kind: protocols.Broadcast, Term: uint64(leading.Epoch), Slot: uint64(zxid), Value: transaction,
	})
	var proposal protocols.Message = Propose{Epoch: leading.Epoch, Transaction: transaction}
	for p := range leading.Learners {
		if leading.Learners[p].Stage >= NewLeaderSent && n.isVoter(p) {
			n.sendTransaction(p, Entry{Zxid: zxid, Transaction: transaction}, proposal, out)
		}
	}
}

// handleAtLearner handles the leader's proposal at a follower or observer, which appends the
// transaction to its log. The ACK is sent when the disk write completes.
func (m Propose) handleAtLearner(n *Node, out *protocols.Effects) {
	transaction := m.Transaction.(Transaction)
	if f := &n.Following; f.Stage == ReceivingHistory && f.SyncMode == syncTrunc {
		f.SyncMode = syncTruncDiff
	}
	n.appendLog(&transaction, m.Transaction, out)
}

// followerOnDurable continues the work of a follower or observer after a disk write has completed.
// It acknowledges proposals, or takes the next step toward joining the leader.
func (n *Node) followerOnDurable(out *protocols.Effects) {
	f := &n.Following
	if f.Stage == NewLeaderAcked {
		if zxid := n.lastDurableZxid(); zxid > f.Acked && n.isVoter(n.Position) {
			f.Acked = zxid
			out.Send(f.Leader, Ack{Epoch: f.Epoch, Zxid: zxid})
		}
		return
	}
	n.sendFollowerInfo(out)
	n.sendAckEpoch(out)
	n.advanceFollowerSync(out)
}

// handleAtLeader records the ACK of the follower n.Nodes[position], and commits the transactions
// that now have a quorum.
func (m Ack) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if l.Stage != Serving || m.Zxid > n.History.Last() {
		n.rejectLearner(position, out)
		return
	}
	if m.Zxid > l.Acked {
		l.Acked = m.Zxid
		n.recordArrival(l, m.Zxid)
		n.commit(out)
	}
}

// commit commits and delivers the transactions that a quorum has on disk. Only transactions of this
// epoch are counted, because those of earlier epochs were committed when this epoch was
// established.
func (n *Node) commit(out *protocols.Effects) {
	leading := &n.Leading
	if n.Phase != Broadcast {
		return
	}
	zxid := n.lastCommittable()
	if n.PendingConfig.Quorum > 0 && zxid >= n.PendingConfig.Configuration.Version {
		n.commitPending(out)
		zxid = n.lastCommittable() // Later transactions need only a quorum of the new members.
	}
	if zxid > leading.Committed {
		protocols.Assert(zxid <= n.History.Last(), "a leader commits only what it has proposed")
		leading.Committed = zxid
		leading.Progress = grayfailure.Watchdog{}
		n.announceCommit(false, out)
		n.deliver(zxid, out)
	}
	n.compactLog()
	n.handOverIfDue(out)
}

// handleAtLearner handles the leader's COMMIT at a follower or observer, which delivers (applies)
// the transactions up to m.Zxid.
func (m Commit) handleAtLearner(n *Node, out *protocols.Effects) {
	f := &n.Following
	if n.Phase != Broadcast {
		return // UPTODATE will repeat the committed zxid.
	}
	f.Committed = m.Zxid
	n.deliver(f.Committed, out)
	n.compactLog()
}

// deliver applies all transactions up to zxid, which must be committed, and answers the clients
// that wait for them at this node.
func (n *Node) deliver(zxid Zxid, out *protocols.Effects) {
	protocols.Assert(zxid <= n.History.Last(), "only transactions in the log are delivered")
	h := &n.History
	if n.IsSealed() {
		zxid = min(zxid, n.Seal.Zxid)
	}
	for h.Applied+1 < h.nextIndex() {
		entry := &h.Entries[h.Applied+1-h.First]
		if entry.Zxid > zxid {
			return
		}
		h.Applied++
		out.Note(protocols.Note{
			Kind: protocols.Delivered, Term: uint64(entry.Zxid.Epoch()), Slot: uint64(entry.Zxid),
			Value: entry.Transaction,
		})
		transaction := entry.Transaction.(Transaction)
		h.Compaction.Add(transaction.Command)
		h.DeliveredBytes += kv.SizeOf(transaction.Command)
		if command, ok := transaction.Command.(protocols.Reconfigure); ok {
			n.activateConfiguration(configurationOf(entry.Zxid, command), out)
			n.writeMeta() // After a restart, the configuration must not count as pending.
			n.updateLearnerRole(out)
		}
		result, fresh := n.Sessions.Apply(transaction.Client, transaction.Request, transaction.Command)
		entry.ExtraBytes = h.Compaction.AddWork(n.Sessions.Machine)
		h.ExtraBytes += entry.ExtraBytes
		if w, hasWaited := n.Writes.Remove(n.Now, transaction.Client, transaction.Request); hasWaited {
			w.Answer(result, fresh, &n.Sessions, out)
		}
	}
}

// leaderOnDurable continues a leader's work after a disk write has completed. It counts the
// leader's own ACK, or takes the next step toward establishing the epoch.
func (n *Node) leaderOnDurable(out *protocols.Effects) {
	if n.Phase == Broadcast {
		own := &n.Leading.Learners[n.Position]
		own.Acked = max(own.Acked, n.lastDurableZxid())
		n.commit(out)
		return
	}
	n.chooseEpoch(out)
	n.proposeEpoch(out)
	n.advanceLeaderSync(out)
}

// lastCommittable returns the highest zxid that the required quorums have acknowledged.
func (n *Node) lastCommittable() Zxid {
	leading := &n.Leading
	zxid := leading.Committed
	if n.IsSealed() { // The leader must be able to deliver what it commits.
		return zxid
	}
	for i := range leading.Learners {
		if acked := leading.Learners[i].Acked; acked > zxid && n.hasAckQuorum(acked) {
			zxid = acked
		}
	}
	if n.PendingConfig.Quorum > 0 {
		// Transactions before the pending configuration need only a quorum of the old members.
		before := n.PendingConfig.Configuration.Version - 1
		if before > zxid && before.Counter() > 0 && n.hasAckQuorum(before) {
			zxid = before
		}
	}
	return zxid
}

// hasAckQuorum reports whether a quorum has transaction zxid on disk. From an uncommitted
// membership change onward, both a quorum of the old members and a quorum of the new are required.
func (n *Node) hasAckQuorum(zxid Zxid) bool {
	supports := func(p int) bool { return n.Leading.Learners[p].Acked >= zxid }
	return n.ActiveConfig.containsQuorum(n.Disks, supports) &&
		(n.PendingConfig.Quorum == 0 || zxid < n.PendingConfig.Configuration.Version || n.PendingConfig.containsQuorum(n.Disks, supports))
}

// announceCommit tells the followers and observers how far the leader has committed. Nodes that
// already have the transactions get COMMIT; the other observers get the transactions themselves, by
// INFORM. changesMembers is true if the last committed transaction is a membership change.
func (n *Node) announceCommit(changesMembers bool, out *protocols.Effects) {
	leading := &n.Leading
	var commit protocols.Message = Commit{Epoch: leading.Epoch, Zxid: leading.Committed}
	if changesMembers {
		commit = CommitAndActivate{Epoch: leading.Epoch, Zxid: leading.Committed}
	}
	for p := range leading.Learners {
		l := &leading.Learners[p]
		switch {
		case l.Stage < NewLeaderSent:
		case n.isVoter(p) || leading.Committed <= l.LastSent:
			out.Send(n.Nodes[p], commit)
		default:
			for _, entry := range n.History.entriesBetween(l.LastSent, leading.Committed) {
				inform := Inform{Epoch: leading.Epoch, Transaction: entry.Transaction}
				if changesMembers && entry.Zxid == leading.Committed {
					n.sendTransaction(p, entry, InformAndActivate(inform), out)
				} else {
					n.sendTransaction(p, entry, inform, out)
				}
			}
			l.LastSent = leading.Committed
		}
	}
}

// handleAtLearner logs and delivers a committed transaction at an observer.
func (m Inform) handleAtLearner(n *Node, out *protocols.Effects) {
	transaction := m.Transaction.(Transaction)
	n.appendLog(&transaction, m.Transaction, out)
	Commit{Epoch: m.Epoch, Zxid: transaction.Zxid}.handleAtLearner(n, out)
}

// handleAtLearner makes an observer log and deliver a committed membership change, which thereby
// takes effect.
func (m InformAndActivate) handleAtLearner(n *Node, out *protocols.Effects) {
	Inform(m).handleAtLearner(n, out)
}

// handleAtLearner delivers the committed transactions up to m.Zxid. The last of them is a
// membership change, which thereby takes effect.
func (m CommitAndActivate) handleAtLearner(n *Node, out *protocols.Effects) {
	Commit(m).handleAtLearner(n, out)
}
