package primarybackup

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Takeover must make terms increase and give each at most one primary. It cannot ensure
// that the old primary is dead: it may be cut off, and keep leading its own term until it
// hears of the new one. Sync replication with wait=all pays for this by waiting, and wait=k
// by an election (election.go); every other mode takes the risk.

// watchPrimary restarts the timeout after which this backup takes over from a silent primary. Terms
// are assigned to the nodes round-robin, and the further away a backup's next term is, the longer
// that backup waits. Normally, therefore, the owner of the next term takes over and the other
// backups follow it.
func (n *Node) watchPrimary(out *protocols.Effects) {
	n.scheduleTakeover(n.Settings.nextOwnTerm(n.Term)-n.Term, out)
}

// scheduleTakeover sets the timer after which this backup takes over as the primary. The delay is
// multiplier times Settings.TakeoverAfter, plus a random part. It does nothing if automatic
// takeover is turned off.
func (n *Node) scheduleTakeover(multiplier uint64, out *protocols.Effects) {
	if s := n.Settings; s.Takeover != takeoverOff {
		delay := time.Duration(multiplier) * s.TakeoverAfter
		out.SetTimer(protocols.Timer{Name: timerTakeover}, delay, delay+s.TakeoverAfter/2)
	}
}

// onPrimarySilent makes a backup start a new term as the primary, because the old primary has timed
// out. A backup that has lost part of its log instead asks the other nodes whether their logs are
// incomplete too.
func (n *Node) onPrimarySilent(out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	if n.LostUpTo > 0 {
		n.watchPrimary(out)
		n.announceRecovery(out)
		n.pollIncompleteLogs(out)
		return
	}
	n.claimTerm(n.nextUnusedTerm(n.Term), out)
}

// enterTerm moves the node to a term, and forgets how far it had followed the primary of the last one.
func (n *Node) enterTerm(term uint64) {
	n.Term = term
	n.Synced = false
	n.AwaitingSync = false
	n.Following = false
	n.Incoming = kv.Assembly{}
	n.OwesPromise = false
	n.Promised = nil
	n.CompletePromises = 0
	if n.LostUpTo == 0 { // A restarted primary has no more need to look for a successor.
		n.Uninformed = nil
	}
}

// claimTerm writes to disk that this node is the primary of the given term. The node must not
// announce the term before the write completes, or after a crash it could claim the term again and
// fill it with different entries.
func (n *Node) claimTerm(term uint64, out *protocols.Effects) {
	out.CancelTimer(protocols.Timer{Name: timerTakeover})
	out.CancelTimer(retryTimer(n.Settings.primaryOf(n.Term)))
	n.enterTerm(term)
	n.TermsLost = false
	n.setRole(RoleClaiming, out)
	n.persist(out, protocols.SetMeta{Meta: n.meta()})
	n.ClaimMark = n.Mark
}

// startTerm makes the node begin to lead its new term, which is now on disk. It keeps its whole log
// and sends heartbeats to the backups.
func (n *Node) startTerm(out *protocols.Effects) {
	n.setRole(RoleRecovering, out)
	n.LastInherited = n.lastEntry().Index
	n.Backups = nil
	for _, node := range n.Settings.peers() {
		n.Backups = append(n.Backups, Backup{Node: node})
		if n.Settings.waitsForAlive() || n.Settings.Takeover == takeoverPromote {
			n.watchBackup(node, out)
		}
	}
	n.sendHeartbeats(out)
	n.handleDeferred(out)
	// As a backup, the node may have learned of commits whose entries have only now reached its disk.
	n.applyCommitted(out)
	n.advanceCommit(out)
}

// establish lets a new primary serve clients once it has applied all entries of earlier terms. Only
// then does its state include every acknowledged write in its log.
func (n *Node) establish(out *protocols.Effects) {
	if n.Role != RoleRecovering || n.Applied < n.LastInherited {
		return
	}
	n.setRole(RolePrimary, out)
	n.note(out, protocols.Leading, n.Applied, "")
	n.submitAll(out)
	n.handleDeferred(out)
}

// sendHeartbeats sends a heartbeat to every backup. It schedules the next round only if some node
// acts on timeouts: backups that take over from a silent primary, or a primary that stops waiting
// for silent backups.
func (n *Node) sendHeartbeats(out *protocols.Effects) {
	for _, backup := range n.Backups {
		n.sendHeartbeat(backup, out)
	}
	if n.Settings.Takeover != takeoverOff || n.Settings.waitsForAlive() {
		out.SetTimer(protocols.Timer{Name: timerHeartbeat}, n.Settings.Tick, n.Settings.Tick)
	}
}

// waitsForAll reports whether a write is committed only when every backup has it.
func (s Settings) waitsForAll() bool {
	return s.Replication == replicationSync && (s.Wait == waitAll || s.WaitCount > 0 && s.WaitCount == len(s.Nodes)-1)
}

// waitsForAlive reports whether replication is semi-synchronous: the primary waits for
// acknowledgements only from backups that have not timed out.
func (s Settings) waitsForAlive() bool {
	return s.Replication == replicationSync && s.Wait == waitAlive
}

// watchBackup restarts the timeout after which the primary stops waiting for a backup.
func (n *Node) watchBackup(node protocols.NodeID, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerSilence, Key: uint64(node)}, n.Settings.TakeoverAfter, n.Settings.TakeoverAfter*3/2)
}

// markAlive records at the primary that a message from the given backup has arrived. If the primary
// had given up on that backup after a timeout, writes wait for the backup's acknowledgement again
// from now on. A promoted primary gives up only the backups of which it has never heard.
func (n *Node) markAlive(backup protocols.NodeID, out *protocols.Effects) {
	n.backup(backup).Silent = false
	if n.Settings.waitsForAlive() {
		n.watchBackup(backup, out)
	} else if n.Settings.Takeover == takeoverPromote {
		out.CancelTimer(protocols.Timer{Name: timerSilence, Key: uint64(backup)})
	}
}

// onBackupSilent makes the primary stop waiting for a backup that has timed out.
func (n *Node) onBackupSilent(node protocols.NodeID, out *protocols.Effects) {
	if !n.leads() {
		return
	}
	n.backup(node).Silent = true
	n.advanceCommit(out)
}

// adoptTerm moves the node to a higher term, as a backup of that term's primary. A former primary
// acknowledges no more writes of its own term.
func (n *Node) adoptTerm(term uint64, out *protocols.Effects) {
	if n.Settings.primaryOf(term) == n.Settings.Self && n.LostUpTo == 0 {
		// The node owns this term but has no record of it, so it must not reuse it.
		n.claimTerm(n.nextUnusedTerm(term), out)
		return
	}
	n.cancelPrimaryTimers(out)
	n.enterTerm(term)
	n.Backups = nil
	n.Deferred = nil
	if n.Role != RoleBackup {
		n.setRole(RoleBackup, out)
	}
	n.forgetReadIndices()
	n.persist(out, protocols.SetMeta{Meta: n.meta()})
	n.watchPrimary(out)
}

// cancelPrimaryTimers cancels the timers that only a primary needs: for sending heartbeats,
// noticing silent backups and retrying broken links. It does nothing on a backup.
func (n *Node) cancelPrimaryTimers(out *protocols.Effects) {
	if !n.leads() {
		return
	}
	out.CancelTimer(protocols.Timer{Name: timerHeartbeat})
	for _, backup := range n.Backups {
		out.CancelTimer(protocols.Timer{Name: timerSilence, Key: uint64(backup.Node)})
		out.CancelTimer(retryTimer(backup.Node))
	}
}
