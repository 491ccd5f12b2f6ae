package primarybackup

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/internal/pending"
)

// Each request must be executed at most once. Clients must get its result from whichever
// node they ask, and no answer while it is unknown. Each has one request in flight; a newer
// one replaces the older. Client 0 is an exception: it stands for the service that the node hosts and for its
// operators, so its writes are independent of each other and of its reads.

// earlierReadsMax limits the length of Node.EarlierReads. The oldest are kept, so some are answered however slow the
// primary is.
const earlierReadsMax = 8

// serviceWritesMax limits the unanswered writes of client 0. The oldest then get no answer.
const serviceWritesMax = 32

// onRequested handles a client's request r. A retry of an executed write is answered at once. So is
// a read, if the node is configured to read from its own, possibly stale, state. Other requests are
// passed to the primary.
func (n *Node) onRequested(now time.Duration, r protocols.Requested, out *protocols.Effects) {
	result, answered, obsolete := n.Sessions.CachedResult(r.Client, r.Request)
	switch {
	case answered:
		out.Reply(r.Client, r.Request, result)
	case n.Sessions.SessionEnded(r.Client, r.Request):
		out.Refuse(r.Client, r.Request, protocols.SessionExpired)
	}
	result, query := n.Sessions.Query(r.Command)
	isOvertaken := (query || r.Client != 0) && r.Request < n.Reads[r.Client].Request
	if answered || obsolete || isOvertaken {
		return
	}
	switch {
	case query && n.Settings.Reads == readsLocal:
		if n.LostUpTo == 0 || n.Settings.Replication == replicationNone {
			out.Reply(r.Client, r.Request, result)
		}
	case query:
		earlier, open := n.Reads[r.Client]
		if open && r.Client == 0 && earlier.Request < r.Request && n.Following && len(n.EarlierReads) < earlierReadsMax {
			n.EarlierReads = append(n.EarlierReads, earlier)
		}
		n.Writes.DeleteFunc(func(w pending.Write) bool { return w.Client == r.Client && w.Client != 0 && w.Request < r.Request })
		n.Reads[r.Client] = PendingRead{Request: r.Request, Command: r.Command}
		n.submitRead(r.Client, out)
	case n.Settings.Replication == replicationNone && n.Role == RoleBackup:
		// Without replication a backup never applies the write, so it could never reply.
		out.Refuse(r.Client, r.Request, protocols.NotLeader)
	case r.Client == 0 && n.CurrentLeader() == 0: // Without a session, the write could not be repeated.
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
	case r.Client == 0:
		n.makeRoomForServiceWrite()
		n.Writes.Add(r, &n.Sessions, out)
	default:
		delete(n.Reads, r.Client)
		if n.Writes.Add(r, &n.Sessions, out) != nil {
			n.submitWrite(r, out)
		}
	}
}

// makeRoomForServiceWrite forgets all but the latest writes of client 0. Its later writes do not replace the earlier ones.
func (n *Node) makeRoomForServiceWrite() {
	room := serviceWritesMax - 1
	for i, w := range slices.Backward(n.Writes.Sent) {
		if w.Client != 0 {
			continue
		}
		if room--; room < 0 {
			n.Writes.Sent = slices.Delete(n.Writes.Sent, i, i+1)
			return
		}
	}
}

// submitAll passes all pending writes and reads of this node's clients to the primary. It is called
// when the node has a new connection to the primary, or has itself become the primary.
func (n *Node) submitAll(out *protocols.Effects) {
	n.EarlierReads = nil
	n.Writes.Restart()
	n.Writes.DeleteFunc(func(w pending.Write) bool { return w.AnswerFromSession(&n.Sessions, out) }) // A snapshot may include it.
	for _, client := range ordered.Keys(n.Reads) {
		n.submitRead(client, out)
	}
	n.serveReads(out)
}

// submitRead gets a read index for a client's pending read from the primary, which may be this node. If no primary is
// reachable, the read stays pending.
func (n *Node) submitRead(client protocols.ClientID, out *protocols.Effects) {
	read := n.Reads[client]
	switch {
	case read.HasIndex:
	case n.Role == RolePrimary:
		read.HasIndex = true
		read.Index = n.Commit
		n.Reads[client] = read
		n.serveReads(out)
	case n.Following:
		out.Send(n.CurrentLeader(), ReadIndexRequest{Term: n.Term, Client: client, Request: read.Request})
	}
}

// submitWrite passes a write to the primary, if there is one. That may be this node.
func (n *Node) submitWrite(w protocols.Requested, out *protocols.Effects) pending.Outcome {
	if n.Role == RolePrimary {
		n.propose(w.Client, w.Request, w.Command, out)
	} else if n.Following {
		out.Send(n.CurrentLeader(), Forward{Term: n.Term, Client: w.Client, Request: w.Request, Command: w.Command})
	}
	return pending.Sent
}

// serveOrDefer reports whether this node can serve m now. m is a client's write or read that a
// backup, the node sender, has forwarded. Only the primary can serve it. A new primary that is
// still applying the entries of earlier terms queues m for later, and returns false. It keeps only
// the client's latest request from each backup, because the recovery lasts for as long as a backup is away.
func (n *Node) serveOrDefer(sender protocols.NodeID, m message) bool {
	if n.Role == RoleRecovering {
		n.Deferred = slices.DeleteFunc(n.Deferred, func(earlier protocols.Received) bool {
			return earlier.From == sender && supersedes(m, earlier.Message)
		})
		n.Deferred = append(n.Deferred, protocols.Received{From: sender, Message: m})
	}
	return n.Role == RolePrimary
}

// supersedes reports whether a forwarded request makes an earlier one from the same backup unnecessary. The writes
// of client 0 are independent of each other, but one index serves all of its reads.
func supersedes(later, earlier protocols.Message) bool {
	_, isLaterRead := later.(ReadIndexRequest)
	_, isEarlierRead := earlier.(ReadIndexRequest)
	return clientOf(later) == clientOf(earlier) && (clientOf(later) != 0 || isLaterRead && isEarlierRead)
}

// clientOf returns the client whose request a message forwards, or 0.
func clientOf(m protocols.Message) protocols.ClientID {
	switch m := m.(type) {
	case Forward:
		return m.Client
	case ReadIndexRequest:
		return m.Client
	}
	return 0
}

// handle appends a forwarded write to the primary's log.
func (m Forward) handle(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.serveOrDefer(from, m) {
		n.propose(m.Client, m.Request, m.Command, out)
	}
}

// handle replies with the primary's commit index.
func (m ReadIndexRequest) handle(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.serveOrDefer(from, m) {
		out.Send(from, ReadIndexReply{Term: n.Term, Client: m.Client, Request: m.Request, Index: n.Commit})
	}
}

// handleDeferred processes the messages that arrived before this node was ready to serve them as
// the primary.
func (n *Node) handleDeferred(out *protocols.Effects) {
	deferred := n.Deferred
	n.Deferred = nil
	for _, h := range deferred {
		h.Message.(message).handle(n, h.From, out)
	}
}

// dropDeferred discards the messages from backup that this new primary had put aside until it was
// ready to serve. It is called when the link to backup breaks; the backup will send the messages
// again.
func (n *Node) dropDeferred(backup protocols.NodeID) {
	n.Deferred = slices.DeleteFunc(n.Deferred, func(h protocols.Received) bool { return h.From == backup })
}

// propose appends command to the primary's log and sends it to the backups, unless it is already in
// the log or was executed. request is the client's sequence number for command.
func (n *Node) propose(client protocols.ClientID, request uint64, command protocols.Command, out *protocols.Effects) {
	if _, answered, obsolete := n.Sessions.CachedResult(client, request); answered || obsolete {
		return
	}
	for _, entry := range n.Log[n.offsetOf(n.Applied+1):] {
		if entry.Client == client && entry.Request >= request && client != 0 { // Client 0 has no session, so its commands are never duplicates.
			return
		}
	}
	end := n.lastEntry()
	entry := Entry{
		Index: end.Index + 1, Term: n.Term, PrevTerm: end.Term, Commit: n.Commit,
		Client: client, Request: request, Command: command,
	}
	n.appendEntries([]Entry{entry}, out)
	out.Note(protocols.Note{Kind: protocols.Broadcast, Term: n.Term, Slot: entry.Index, Value: entry})
	n.shipEntries(out)
}

// replyToWrite answers the client whose write is in entry, a log entry that was just applied, if
// that client is waiting at this node. fresh is false if the entry repeats a request that was
// executed before. Such a duplicate is answered only if its original result is still cached.
func (n *Node) replyToWrite(entry Entry, result protocols.Result, fresh bool, out *protocols.Effects) {
	if w, hasWaited := n.Writes.Take(entry.Client, entry.Request); hasWaited {
		w.Answer(result, fresh, &n.Sessions, out)
	}
}

// handle stores m.Index as the log index that this backup must apply before it answers a client's
// pending read. If that index is already applied, it answers the read.
func (m ReadIndexReply) handle(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	if n.Role != RoleBackup {
		return
	}
	for i := range n.EarlierReads { // The primary has read its index after all earlier reads began, too.
		if earlier := &n.EarlierReads[i]; m.Client == 0 && earlier.Request <= m.Request && !earlier.HasIndex {
			earlier.HasIndex = true
			earlier.Index = m.Index
		}
	}
	if read, open := n.Reads[m.Client]; open && read.Request == m.Request && !read.HasIndex {
		read.HasIndex = true
		read.Index = m.Index
		n.Reads[m.Client] = read
	}
	n.serveReads(out)
}

// serveReads answers the pending reads whose read index has been applied.
func (n *Node) serveReads(out *protocols.Effects) {
	n.EarlierReads = slices.DeleteFunc(n.EarlierReads, func(read PendingRead) bool { return n.serveRead(0, read, out) })
	if len(n.Reads) == 0 {
		return
	}
	for _, client := range ordered.Keys(n.Reads) {
		if n.serveRead(client, n.Reads[client], out) {
			delete(n.Reads, client)
		}
	}
}

// serveRead answers a client's read if its read index has been applied, and reports whether it did.
func (n *Node) serveRead(client protocols.ClientID, read PendingRead, out *protocols.Effects) bool {
	if !read.HasIndex || n.Applied < read.Index {
		return false
	}
	result, _ := n.Sessions.Query(read.Command)
	out.Reply(client, read.Request, result)
	return true
}

// forgetReadIndices makes the pending reads ask the primary again how far the log must be applied
// before they are answered. An index from an earlier term may lie beyond the end of the new
// primary's log, where the read would wait for it indefinitely.
func (n *Node) forgetReadIndices() {
	n.EarlierReads = nil
	for _, client := range ordered.Keys(n.Reads) {
		n.Reads[client] = PendingRead{Request: n.Reads[client].Request, Command: n.Reads[client].Command}
	}
}
