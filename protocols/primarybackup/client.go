package primarybackup

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Each request must be executed at most once. Clients must get its result from whichever
// node they ask, and no answer while it is unknown. Each has one request in flight; a newer
// one replaces the older.

func (n *Node) onRequested(r protocols.Requested, out *protocols.Effects) {
	result, answered, over := n.Sessions.CachedResult(r.Client, r.Request)
	switch {
	case answered:
		out.Reply(r.Client, r.Request, result)
	case n.Sessions.SessionEnded(r.Client, r.Request):
		out.Refuse(r.Client, r.Request, protocols.SessionExpired)
	}
	if answered || over || r.Request < max(n.Writes[r.Client].Request, n.Reads[r.Client].Request) {
		return
	}
	result, query := n.Sessions.Query(r.Command)
	switch {
	case query && n.Settings.Reads == readsLocal:
		if n.Lost == 0 || n.Settings.Replication == replicationNone {
			out.Reply(r.Client, r.Request, result)
		}
	case query:
		delete(n.Writes, r.Client)
		n.Reads[r.Client] = Read{Request: r.Request, Command: r.Command}
		n.ask(r.Client, out)
	case n.Settings.Replication == replicationNone && n.Role == RoleBackup:
		// The answer comes through the log, and the log never comes here.
		out.Refuse(r.Client, r.Request, protocols.NotLeader)
	default:
		delete(n.Reads, r.Client)
		n.Writes[r.Client] = Write{Request: r.Request, Command: r.Command}
		n.ask(r.Client, out)
	}
}

// askAll submits all clients' open requests to the primary: the node has a new link to it,
// or has become the primary.
func (n *Node) askAll(out *protocols.Effects) {
	for _, client := range slices.Sorted(maps.Keys(n.Writes)) {
		n.ask(client, out)
	}
	for _, client := range slices.Sorted(maps.Keys(n.Reads)) {
		n.ask(client, out)
	}
	n.serveReads(out)
}

// ask submits a client's open request to the primary, if there is one; if not, askAll does
// so later.
func (n *Node) ask(client protocols.ClientID, out *protocols.Effects) {
	primary := n.Settings.owner(n.Term)
	if write, open := n.Writes[client]; open {
		switch {
		case n.Role == RolePrimary:
			n.propose(client, write.Request, write.Command, out)
		case n.Following:
			out.Send(primary, Forward{Term: n.Term, Client: client, Request: write.Request, Command: write.Command})
		}
		return
	}
	read := n.Reads[client]
	switch {
	case read.Known:
	case n.Role == RolePrimary:
		read.Known, read.Index = true, n.Commit
		n.Reads[client] = read
		n.serveReads(out)
	case n.Following:
		out.Send(primary, ReadIndexRequest{Term: n.Term, Client: client, Request: read.Request})
	}
}

// serves reports whether the node can do what a backup asks. Until it has settled it
// keeps the message.
func (n *Node) serves(from protocols.NodeID, m message) bool {
	if n.Role == RoleRecovering {
		n.Held = append(n.Held, protocols.Received{From: from, Message: m})
	}
	return n.Role == RolePrimary
}

func (m Forward) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.serves(from, m) {
		n.propose(m.Client, m.Request, m.Command, out)
	}
}

func (m ReadIndexRequest) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.serves(from, m) {
		out.Send(from, ReadIndexReply{Term: n.Term, Client: m.Client, Request: m.Request, Index: n.Commit})
	}
}

// takeUpHeld handles messages that came too early.
func (n *Node) takeUpHeld(out *protocols.Effects) {
	held := n.Held
	n.Held = nil
	for _, h := range held {
		h.Message.(message).arrive(n, h.From, out)
	}
}

// dropHeld forgets what a backup asked on a link that broke: it will ask again.
func (n *Node) dropHeld(from protocols.NodeID) {
	n.Held = slices.DeleteFunc(n.Held, func(h protocols.Received) bool { return h.From == from })
}

// propose appends a command to the log, unless it is there already.
func (n *Node) propose(client protocols.ClientID, request uint64, command protocols.Command, out *protocols.Effects) {
	if _, answered, over := n.Sessions.CachedResult(client, request); answered || over {
		return
	}
	for _, entry := range n.Log[n.at(n.Applied+1):] {
		if entry.Client == client && entry.Request >= request && client != 0 { // 0 stands for several
			return
		}
	}
	end := n.last()
	entry := Entry{
		Index: end.Index + 1, Term: n.Term, PrevTerm: end.Term, Commit: n.Commit,
		Client: client, Request: request, Command: command,
	}
	n.extend([]Entry{entry}, out)
	out.Note(protocols.Note{Kind: protocols.Broadcast, Term: n.Term, Slot: entry.Index, Value: entry})
	n.ship(out)
}

// answer gives a client the result of its write, if it asked this node. It does not answer
// if the write was not executed now and its first result is lost.
func (n *Node) answer(entry Entry, result protocols.Result, fresh bool, out *protocols.Effects) {
	write, open := n.Writes[entry.Client]
	if !open || write.Request > entry.Request {
		return
	}
	_, answered, _ := n.Sessions.CachedResult(entry.Client, entry.Request)
	if write.Request == entry.Request && (fresh || answered) {
		out.Reply(entry.Client, entry.Request, result)
	}
	delete(n.Writes, entry.Client)
}

func (message ReadIndexReply) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	read, open := n.Reads[message.Client]
	if !open || read.Request != message.Request || read.Known || n.Role != RoleBackup {
		return
	}
	read.Known, read.Index = true, message.Index
	n.Reads[message.Client] = read
	n.serveReads(out)
}

// serveReads answers the queries whose index is applied.
func (n *Node) serveReads(out *protocols.Effects) {
	if len(n.Reads) == 0 {
		return
	}
	for _, client := range slices.Sorted(maps.Keys(n.Reads)) {
		read := n.Reads[client]
		if !read.Known || n.Applied < read.Index {
			continue
		}
		delete(n.Reads, client)
		result, _ := n.Sessions.Query(read.Command)
		out.Reply(client, read.Request, result)
	}
}

// forgetReadIndices makes the reads ask anew: an index of an earlier term may lie beyond
// the end of the new primary's log, and the read would wait for it.
func (n *Node) forgetReadIndices() {
	for _, client := range slices.Sorted(maps.Keys(n.Reads)) {
		n.Reads[client] = Read{Request: n.Reads[client].Request, Command: n.Reads[client].Command}
	}
}
