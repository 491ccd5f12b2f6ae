package primarybackup

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Take-over must make terms increase and give each at most one primary. It cannot ensure
// that the old primary is dead: it may be cut off, and keep leading its own term until it
// hears of the new one. Sync replication with wait=all pays for this by waiting; every
// other mode takes the risk.

// watchPrimary restarts the timeout for the primary. Backups wait one more takeover_after
// for each node between the primary and them in the ring, so that normally the next in line
// takes over and the others follow it.
func (n *Node) watchPrimary(out *protocols.Effects) {
	n.takeOverLater(n.Settings.nextOwn(n.Term)-n.Term, out)
}

// takeOverLater schedules a takeover after the given multiple of takeover_after, or a little later.
func (n *Node) takeOverLater(times uint64, out *protocols.Effects) {
	if s := n.Settings; s.Takeover == takeoverTimeout {
		least := time.Duration(times) * s.TakeoverAfter
		out.SetTimer(protocols.Timer{Name: timerTakeover}, least, least+s.TakeoverAfter/2)
	}
}

// onPrimarySilent takes over, unless the node's own log is not whole.
func (n *Node) onPrimarySilent(out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	if n.Lost > 0 {
		n.watchPrimary(out)
		n.askBereft(out)
		return
	}
	n.claim(n.nextOwn(n.Term), out)
}

// claim writes down that the node leads a term of its own. Until that is on
// disk nobody may hear of it: after a crash it would claim the term again, and
// fill it with other entries.
func (n *Node) claim(term uint64, out *protocols.Effects) {
	out.CancelTimer(protocols.Timer{Name: timerTakeover})
	out.CancelTimer(retryOf(n.Settings.owner(n.Term)))
	n.Term, n.Synced, n.Asked, n.Following, n.Incoming = term, false, false, false, kv.Assembly{}
	n.TermsLost = false
	n.take(RoleClaiming, out)
	n.persist(out, protocols.SetMeta{Meta: n.meta()})
	n.Claim = n.Mark
}

// lead takes up the term: calls the backups, and inherits the whole log.
func (n *Node) lead(out *protocols.Effects) {
	n.take(RoleRecovering, out)
	n.Barrier = n.last().Index
	n.Backups = nil
	for _, node := range n.Settings.Nodes {
		if node != n.Settings.Self {
			n.Backups = append(n.Backups, Backup{Node: node})
			n.watchBackup(node, out)
		}
	}
	n.call(out)
	n.takeUpHeld(out)
	n.advance(out)
}

// settle makes the node the established primary once it has delivered all that it
// inherited: only then is its state at least as new as anything ever acknowledged (as far
// as its log goes).
func (n *Node) settle(out *protocols.Effects) {
	if n.Role != RoleRecovering || n.Applied < n.Barrier {
		return
	}
	n.take(RolePrimary, out)
	n.note(out, protocols.Leading, n.Applied, "")
	n.askAll(out)
	n.takeUpHeld(out)
}

// call sends all nodes a heartbeat, and keeps doing so if the nodes watch each other.
func (n *Node) call(out *protocols.Effects) {
	for _, backup := range n.Backups {
		n.beat(backup, out)
	}
	if n.Settings.Takeover == takeoverTimeout || n.Settings.waitsForAlive() {
		out.SetTimer(protocols.Timer{Name: timerHeartbeat}, n.Settings.Tick, n.Settings.Tick)
	}
}

// waitsForAlive reports whether a backup that is silent is not waited for.
func (s Settings) waitsForAlive() bool {
	return s.Replication == replicationSync && s.Wait == waitAlive
}

func (n *Node) watchBackup(node protocols.NodeID, out *protocols.Effects) {
	if s := n.Settings; s.waitsForAlive() {
		out.SetTimer(protocols.Timer{Name: timerSilence, Key: uint64(node)}, s.TakeoverAfter, s.TakeoverAfter*3/2)
	}
}

// heard takes note that a backup is alive: it is waited for again.
func (n *Node) heard(from protocols.NodeID, out *protocols.Effects) {
	n.backup(from).Silent = false
	n.watchBackup(from, out)
}

// onSilence stops waiting for a backup.
func (n *Node) onSilence(node protocols.NodeID, out *protocols.Effects) {
	if !n.leads() {
		return
	}
	n.backup(node).Silent = true
	n.advance(out)
}

// adopt enters a higher term as a backup of its primary. Nothing more is acknowledged to
// clients based on the earlier term.
func (n *Node) adopt(term uint64, out *protocols.Effects) {
	if n.Settings.owner(term) == n.Settings.Self && n.Lost == 0 {
		// Its own term, but its disk forgot it: it must not reuse it.
		n.claim(n.nextOwn(term), out)
		return
	}
	n.leaveBackups(out)
	n.Term, n.Synced, n.Asked, n.Following, n.Incoming = term, false, false, false, kv.Assembly{}
	n.Backups, n.Held = nil, nil
	if n.Role != RoleBackup {
		n.take(RoleBackup, out)
	}
	n.forgetReadIndices()
	n.persist(out, protocols.SetMeta{Meta: n.meta()})
	n.watchPrimary(out)
}

// leaveBackups stops the timers of a primary.
func (n *Node) leaveBackups(out *protocols.Effects) {
	if !n.leads() {
		return
	}
	out.CancelTimer(protocols.Timer{Name: timerHeartbeat})
	for _, backup := range n.Backups {
		out.CancelTimer(protocols.Timer{Name: timerSilence, Key: uint64(backup.Node)})
		out.CancelTimer(retryOf(backup.Node))
	}
}
