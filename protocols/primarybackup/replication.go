package primarybackup

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Replication must keep every synced backup's log a prefix of the primary's, and treat as
// committed only what the mode promises: entries on the primary's disk and, with
// replication=sync, on the disk of every backup that is waited for.

func (n *Node) onReceived(from protocols.NodeID, received protocols.Message, out *protocols.Effects) {
	m, known := received.(message)
	if !known {
		return
	}
	term := m.term()
	if term < n.Term {
		n.onOutdated(from, m, out)
		return
	}
	if term > n.Term {
		n.adopt(term, out)
		switch m.(type) {
		case Sync, SnapshotPart, Heartbeat: // these lead to following by themselves
		default:
			n.follow(out)
		}
	}
	switch {
	case n.leads():
		n.heard(from, out)
	case n.Role == RoleBackup && from == n.Settings.owner(n.Term):
		n.watchPrimary(out)
	}
	m.arrive(n, from, out)
}

// onOutdated handles a message from an earlier term: its sender does not know the current
// one. Follow is accepted, because Sync will inform the sender.
func (n *Node) onOutdated(from protocols.NodeID, m message, out *protocols.Effects) {
	switch _, following := m.(Follow); {
	case following && n.leads():
		n.heard(from, out)
		m.arrive(n, from, out)
	case following && n.Role == RoleClaiming:
		m.arrive(n, from, out)
	case n.Role != RoleClaiming: // a claim that is not yet on disk is not told
		out.Send(from, NewerTerm{Term: n.Term})
	}
}

// The backup's side.

// follow asks the term's primary to ship its log. The answer comes sooner or
// later, unless the link breaks or a higher term begins.
func (n *Node) follow(out *protocols.Effects) {
	n.Asked, n.Following, n.Incoming = false, false, kv.Assembly{}
	primary := n.Settings.owner(n.Term)
	if n.Role != RoleBackup || primary == n.Settings.Self || n.Settings.Replication == replicationNone {
		return
	}
	out.Send(primary, Follow{Term: n.Term, SnapshotIndex: n.Snapshot.Last.Index, TermEnds: n.ends()})
	n.Asked = true
}

// arrive: the backup assembles a snapshot. The stream keeps the parts in order, and if it
// breaks, another Follow asks for what is missing.
func (part SnapshotPart) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	if complete, err := n.Incoming.Add(part.Chunk); err != nil || !complete {
		return
	}
	snapshot, err := n.Sessions.Join(n.Incoming)
	n.Incoming = kv.Assembly{}
	if err != nil {
		n.follow(out)
		return
	}
	part.Sync.Snapshot.Machine = snapshot
	part.Sync.arrive(n, from, out)
}

// arrive: the backup makes the log a prefix of the primary's.
func (sync Sync) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	switch {
	case sync.Replace && (!n.Synced || sync.Snapshot.Last.Index > n.last().Index):
		n.replace(sync.Snapshot, out)
		n.note(out, protocols.Synchronized, n.last().Index, "SNAP")
	case n.Synced:
		// Once it is a prefix it stays one for the rest of the term. A second answer, to a
		// Follow sent twice, must not remove entries acknowledged since.
	case !n.has(sync.Match): // the log is another one since Follow
		n.follow(out)
		return
	case sync.Match == n.last():
		n.note(out, protocols.Synchronized, n.last().Index, "DIFF")
	default:
		n.truncate(sync.Match.Index, out)
		n.note(out, protocols.Synchronized, n.last().Index, "TRUNC")
	}
	n.Synced = true
	n.Asked, n.Following = false, true
	if n.Lost > sync.Last { // what the primary has not is no loss
		n.Lost = sync.Last
		n.persist(out, protocols.SetMeta{Meta: n.meta()})
	}
	out.CancelTimer(retryOf(n.Settings.owner(n.Term)))
	n.acknowledge(out)
	n.recoverLost(out)
	n.learn(sync.Commit, out)
	n.askAll(out)
}

func (message Append) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	if !n.Synced || n.Role != RoleBackup {
		return
	}
	entries := message.Entries
	for len(entries) > 0 && entries[0].Index <= n.last().Index {
		entries = entries[1:] // had already
	}
	if len(entries) > 0 {
		if entries[0].Index != n.last().Index+1 {
			n.follow(out) // entries in between were lost with a link
			return
		}
		n.extend(entries, out)
	}
	n.learn(message.Commit, out)
}

// learn takes note of what the primary says is committed.
func (n *Node) learn(commit uint64, out *protocols.Effects) {
	if !n.Synced || n.Role != RoleBackup {
		return
	}
	n.Commit = max(n.Commit, min(commit, n.last().Index))
	n.apply(out)
}

func (message Heartbeat) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	n.learn(message.Commit, out)
	switch {
	case n.Asked:
	case !n.Following, !message.Shipping: // the primary alone may know of a break
		n.follow(out)
	case n.Settings.waitsForAlive():
		n.acknowledge(out) // shows that the backup is alive
	}
}

// acknowledge tells the primary what is on disk, if it waits for that.
func (n *Node) acknowledge(out *protocols.Effects) {
	if n.Settings.Replication != replicationSync || n.Role != RoleBackup || !n.Synced ||
		n.DurableTerm != n.Term || n.Durable < n.Snapshot.Last.Index {
		return
	}
	out.Send(n.Settings.owner(n.Term), Ack{Term: n.Term, Last: n.endAt(n.Durable)})
}

// The primary's side.

// arrive: the primary begins to ship the log to a backup.
func (follow Follow) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.Role == RoleClaiming {
		n.Held = append(n.Held, protocols.Received{From: from, Message: follow})
	}
	if n.Lost > 0 && n.Settings.owner(n.Term) == n.Settings.Self {
		out.Send(from, IncompleteLog{Term: n.Term, Last: n.last()})
	}
	if !n.leads() || n.Settings.Replication == replicationNone {
		return
	}
	backup := n.backup(from)
	backup.Following, backup.Acked = true, 0
	out.CancelTimer(retryOf(from))
	sync := Sync{Term: n.Term, Last: n.last().Index, Commit: n.Commit}
	if match, found := n.match(follow); found {
		sync.Match, backup.Sent = match, match.Index
		out.Send(from, sync)
	} else {
		sync.Replace, sync.Snapshot.Last, backup.Sent = true, n.Snapshot.Last, n.Snapshot.Last.Index
		for _, chunk := range n.Sessions.Split(n.Snapshot.Machine, chunkMax) {
			out.Send(from, SnapshotPart{Sync: sync, Chunk: chunk})
		}
	}
	n.ship(out)
}

// chunkMax bounds the bytes of a snapshot in one message.
const chunkMax = 64 << 10

// shipMax bounds the entries in one message.
const shipMax = 256

// ship sends the backups the entries not yet sent: with sync all of them, so that all disks
// write at once; with async only those on the primary's disk, so that no backup ever has
// more than a restarted primary.
func (n *Node) ship(out *protocols.Effects) {
	limit := n.Durable
	if n.Settings.Replication == replicationSync {
		limit = n.last().Index
	}
	for i := range n.Backups {
		backup := &n.Backups[i]
		for backup.Following && backup.Sent < limit {
			to := min(limit, backup.Sent+shipMax)
			out.Send(backup.Node, Append{Term: n.Term, Entries: n.between(backup.Sent, to), Commit: n.Commit})
			backup.Sent = to
		}
	}
}

func (ack Ack) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if !n.leads() {
		return
	}
	backup := n.backup(from)
	backup.Acked = max(backup.Acked, ack.Last.Index)
	n.advance(out)
}

// advance commits as much as the mode allows.
func (n *Node) advance(out *protocols.Effects) {
	if !n.leads() {
		return
	}
	commit, sync := n.Durable, n.Settings.Replication == replicationSync
	for _, backup := range n.Backups {
		if sync && !backup.Silent {
			commit = min(commit, backup.Acked)
		}
	}
	if commit > n.Commit {
		n.Commit = commit
		n.apply(out)
		for _, backup := range n.Backups {
			if sync && backup.Following {
				n.beat(backup, out)
			}
		}
	}
	n.settle(out)
}

func (n *Node) beat(backup Backup, out *protocols.Effects) {
	out.Send(backup.Node, Heartbeat{Term: n.Term, Commit: n.Commit, Shipping: backup.Following})
}

// backup returns what is known of a backup, for modification.
func (n *Node) backup(node protocols.NodeID) *Backup {
	for i := range n.Backups {
		if n.Backups[i].Node == node {
			return &n.Backups[i]
		}
	}
	panic(fmt.Sprintf("primarybackup: node %d is no backup of node %d", node, n.Settings.Self))
}

// Both sides.

func (n *Node) onPersisted(mark uint64, out *protocols.Effects) {
	n.written(mark)
	switch {
	case n.Role == RoleClaiming && mark >= n.Claim:
		n.lead(out)
	case n.leads():
		n.advance(out)
		n.ship(out)
	default:
		n.acknowledge(out)
		n.apply(out)
		n.recoverLost(out)
	}
}

// apply delivers what is committed and on disk: a node that crashes and restarts never
// shows an older state than before.
func (n *Node) apply(out *protocols.Effects) {
	for n.Applied < min(n.Commit, n.Durable) {
		entry := n.Log[n.at(n.Applied+1)]
		n.Applied++
		result, fresh := n.Sessions.Apply(entry.Client, entry.Request, entry.Command)
		out.Note(protocols.Note{
			Kind: protocols.Delivered, Term: entry.Term, Slot: entry.Index, Value: entry,
		})
		n.answer(entry, result, fresh, out)
	}
	n.serveReads(out)
}

func (n *Node) onDisconnected(peer protocols.NodeID, out *protocols.Effects) {
	switch {
	case n.Role == RoleClaiming:
		n.dropHeld(peer)
	case n.leads() && n.Settings.Replication != replicationNone:
		n.backup(peer).Following = false
		n.dropHeld(peer)
		n.retryLater(peer, out)
	case n.Role == RoleBackup && peer == n.Settings.owner(n.Term) && n.Settings.Replication != replicationNone:
		n.Asked, n.Following, n.Incoming = false, false, kv.Assembly{}
		n.retryLater(peer, out)
	}
}

// Both ends retry a broken link after a while, until the log is shipped on it: the backup
// asks to follow, the primary calls.

func (n *Node) retryLater(peer protocols.NodeID, out *protocols.Effects) {
	out.SetTimer(retryOf(peer), n.Settings.Tick, 2*n.Settings.Tick)
}

func retryOf(peer protocols.NodeID) protocols.Timer {
	return protocols.Timer{Name: timerRetry, Key: uint64(peer)}
}

func (n *Node) onRetryDue(peer protocols.NodeID, out *protocols.Effects) {
	switch {
	case n.leads():
		if backup := *n.backup(peer); !backup.Following {
			n.beat(backup, out)
		}
	case n.Role == RoleBackup && peer == n.Settings.owner(n.Term) && !n.Asked && !n.Following:
		n.follow(out)
	}
}
