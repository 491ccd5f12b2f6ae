package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// The node that receives a client's request coordinates the operation, whether it owns the key or
// not. It replies with success only when the quorums confirm it, refuses only requests that
// certainly had no effect, and otherwise does not reply.

// Phase says how far the coordinator has got with a client's read or write.
type Phase string

// These are the phases of an operation at its coordinator. A read goes through PhaseFetch,
// PhaseStore if it needs a write-back, and PhaseRepair. A write goes through PhaseFetch, except
// under last-writer-wins, and PhaseStore. After the reply an operation continues until all of the
// key's replicas have responded or it times out.
const (
	// PhaseFetch is the phase in which the coordinator reads a key's versions from R replicas.
	PhaseFetch Phase = "fetch"
	// PhaseStore is the phase in which the coordinator writes Operation.Versions to W replicas.
	PhaseStore Phase = "store"
	// PhaseRepair is the phase in which the coordinator sends a read's result to outdated replicas.
	PhaseRepair Phase = "repair"
)

// Operation is the coordinator's state for one client request in flight.
type Operation struct {
	// Number identifies the operation in messages and timers.
	Number uint64
	// Client is the client that sent the request.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is a get, a put or a delete.
	Command kv.Command
	// Phase says whether the coordinator is reading from replicas, writing to them, or repairing
	// outdated ones.
	Phase Phase
	// Replied is true once the client has been sent its reply.
	Replied bool
	// Found is true if the operation is a delete and the key had a value. It is always false under
	// last-writer-wins, where writes do not read first.
	Found bool
	// PreferenceList holds the N replicas of the key, followed by the fallback nodes that stand in
	// for unreachable replicas.
	PreferenceList []protocols.NodeID
	// Ticks is the age of the operation in ticks, counted by the timer that resends its messages.
	Ticks uint64
	// Responses holds each replica's reply to the request for its versions of the key, at most one
	// per node.
	Responses []Response
	// Versions are the versions of the key that a write stores, or that a read returns.
	Versions []Version
	// Sent is true once the versions to store have been sent to all of the key's replicas that may
	// lack them.
	Sent bool
	// Stored lists the key's replicas that are known to have Versions on disk.
	Stored []protocols.NodeID
	// Hinted lists the fallback nodes that have Versions on disk in place of an unreachable replica
	// (hinted handoff).
	Hinted []HintLocation
	// DamagedNodes lists the nodes that reported disk loss during the operation. Their
	// acknowledgements do not count towards the write quorum.
	DamagedNodes []protocols.NodeID
	// Transmissions lists the messages that may wait in busy links. It is empty under a light load.
	Transmissions []Transmission
}

// Response is one replica's reply to a Fetch, as recorded by the coordinator.
type Response struct {
	// Node is the replica that replied.
	Node protocols.NodeID
	// Versions are the replica's versions of the key.
	Versions []Version
}

// HintLocation records that a fallback node stores a write on behalf of one of the key's replicas
// (hinted handoff).
type HintLocation struct {
	// Node is the fallback node.
	Node protocols.NodeID
	// Owner is the replica to which the fallback node will deliver the write. It is 0 if the
	// coordinator learned of the stored write from a read, whose replies do not name that replica.
	Owner protocols.NodeID
}

// onRequested starts coordinating a client's get, put or delete. It refuses other commands, and
// answers a retry with the cached reply.
func (n *Node) onRequested(now time.Duration, r protocols.Requested, out *protocols.Effects) {
	command, known := r.Command.(kv.Command)
	if !known || command.Op != kv.Get && command.Op != kv.Put && command.Op != kv.Delete {
		// A write that depends on the old value needs consensus.
		out.Refuse(r.Client, r.Request, protocols.Unsupported)
		return
	}
	last := n.Clients[r.Client]
	switch {
	case r.Request < last.Request:
		return // the client has moved on
	case r.Request == last.Request:
		if last.Result != nil || last.Refusal != "" {
			*out = append(*out, last)
		}
		return
	case !n.Ready:
		n.EarlyRequests = append(n.EarlyRequests, r)
		return
	case n.Damaged && n.Settings.Conflicts == conflictsSiblings && command.Op != kv.Get:
		// A real node may number its requests too low until it has met all peers (package bootstrap). Its
		// earlier writes would then supersede this one. The repair of the disk meets them all.
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
		return
	}
	n.Clients[r.Client] = protocols.Reply{Client: r.Client, Request: r.Request}
	n.admit(now, r, out)
}

// startOperation begins the first phase of a client's get, put or delete.
func (n *Node) startOperation(now time.Duration, r protocols.Requested, out *protocols.Effects) {
	command := r.Command.(kv.Command)
	n.Operations = append(n.Operations, Operation{
		Number: n.nextNumber(), Client: r.Client, Request: r.Request, Command: command,
		Phase: PhaseFetch, PreferenceList: n.Settings.preferenceList(command.Key),
	})
	o := &n.Operations[len(n.Operations)-1]
	n.Window.Add(now, o.Number, n.expectedBytes(command))
	n.scheduleResend(o.Number, out)
	if command.Op != kv.Get && n.Settings.Conflicts == conflictsLWW {
		n.startWrite(now, o, nil, out)
		return
	}
	n.fetchAll(now, o, o.PreferenceList[:n.Settings.N], out)
}

// scheduleResend sets the timer at which the client operation with the given number retransmits its
// unanswered messages to the replicas.
func (n *Node) scheduleResend(number uint64, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerResend, Key: number}, n.Settings.Tick, n.Settings.Tick*5/4)
}

// fetchAll asks each of nodes for its versions of the key of operation o, unless it has already
// replied. If this node is among them, its own versions are read last, because they may complete
// the quorum and so end the operation.
func (n *Node) fetchAll(now time.Duration, o *Operation, nodes []protocols.NodeID, out *protocols.Effects) {
	self := false
	for _, node := range nodes {
		switch {
		case o.hasResponseFrom(node):
		case node == n.Settings.Self:
			self = true
		case n.admitMessage(o, Transmission{To: node}):
			out.Send(node, Fetch{Number: o.Number, Key: o.Command.Key})
		}
	}
	if self && !n.Damaged {
		n.onFetchReply(now, n.Settings.Self, o.Number, n.localVersions(o.Command.Key), out)
	}
}

// hasResponseFrom reports whether the given node has already sent its versions of the operation's
// key.
func (o *Operation) hasResponseFrom(node protocols.NodeID) bool {
	return slices.ContainsFunc(o.Responses, func(a Response) bool { return a.Node == node })
}

// onFetchReply records a replica's versions of a key for the client operation with the given
// number. Once R replicas (a read quorum) have replied, the read or write continues.
func (n *Node) onFetchReply(
	now time.Duration, from protocols.NodeID, number uint64, versions []Version, out *protocols.Effects,
) {
	o := n.operation(number)
	if o == nil || o.hasResponseFrom(from) {
		return
	}
	o.Responses = append(o.Responses, Response{Node: from, Versions: versions})
	switch {
	case o.Phase == PhaseRepair:
		n.readRepair(o, out)
	case o.Phase == PhaseStore:
		if n.isOwner(o, from) && coversAll(versions, o.Versions) {
			n.onStoreReply(from, number, 0, out)
		}
	case n.hasReadQuorum(o):
		var merged []Version
		for _, answer := range o.Responses {
			merged = mergeVersions(merged, answer.Versions)
		}
		if o.Command.Op == kv.Get {
			n.continueRead(o, merged, out)
		} else {
			n.startWrite(now, o, merged, out)
		}
	}
}

// continueRead finishes the client's read o, once a read quorum (R replicas) has replied. merged
// holds the newest versions among the replies. With Settings.WriteBack, the node first stores
// merged on a write quorum, so that no later read returns an older value (Attiya, Bar-Noy, Dolev
// 1995). Otherwise it replies at once. That is not linearizable even if the quorums overlap: one
// reader may see an unfinished write that a later reader misses.
func (n *Node) continueRead(o *Operation, merged []Version, out *protocols.Effects) {
	o.Versions = merged
	o.Stored = nil
	for _, answer := range o.Responses {
		if n.isOwner(o, answer.Node) && coversAll(answer.Versions, merged) {
			o.Stored = append(o.Stored, answer.Node)
		} else if n.Settings.Sloppy && coversAll(answer.Versions, merged) {
			o.Hinted = append(o.Hinted, HintLocation{Node: answer.Node})
		}
	}
	if !n.Settings.WriteBack || len(merged) == 0 || n.hasWriteQuorum(o) {
		n.replyRead(o, out)
		return
	}
	o.Phase = PhaseStore
	n.storeAll(o, out)
}

// replyRead sends the result of a read to the client, and then starts read repair.
func (n *Node) replyRead(o *Operation, out *protocols.Effects) {
	answer, values := readResult(o.Versions)
	if values > 1 {
		out.Note(protocols.Note{Kind: SiblingsRead, Text: "concurrent versions"})
	}
	n.reply(o, protocols.Reply{Result: answer}, out)
	o.Phase = PhaseRepair
	n.readRepair(o, out)
}

// startWrite begins the write phase of o, a put or a delete: it creates the key's new version and
// sends it to the key's replicas. merged holds the versions that the preceding read phase got from
// a read quorum, and the new version supersedes them.
func (n *Node) startWrite(now time.Duration, o *Operation, merged []Version, out *protocols.Effects) {
	o.Phase = PhaseStore
	version := Version{
		Stamp: Stamp{Client: o.Client, Request: o.Request}, Value: o.Command.Value,
		Deleted: o.Command.Op == kv.Delete,
	}
	if version.Deleted {
		before, _ := readResult(merged)
		o.Found = before.Found
		version.Value = ""
		version.DeletedAt = now
	}
	switch n.Settings.Conflicts {
	case conflictsLWW:
		version.Stamp.Time = int64(now)
		version.Stamp.Node = n.Settings.Self
	case conflictsLogical:
		version.Stamp.Time = max(maxTimestamp(merged), n.DroppedTime) + 1
		version.Stamp.Node = n.Settings.Self
	case conflictsSiblings:
		version.Context = contextOf(merged)
		if vectorCovers(version.Context, Stamp{Client: o.Client, Request: o.Request + 1}) {
			// The client has moved on, or its numbers have gone back. Every replica would discard this write.
			n.timeOut(o, out)
			return
		}
		if o.Request > 1 {
			version.Context = joinVectors(version.Context, []VectorEntry{{o.Client, o.Request - 1}})
		}
	}
	o.Versions = []Version{version}
	if n.Settings.Conflicts == conflictsSiblings && vectorCovers(version.Context, version.Stamp) {
		o.Versions = merged // Another coordinator has already executed this request.
	}
	n.storeAll(o, out)
}

// hasReadQuorum reports whether enough nodes have sent their versions of the operation's key.
func (n *Node) hasReadQuorum(o *Operation) bool {
	replicas := make([]protocols.NodeID, 0, 8) // A usual cluster needs no allocation.
	for _, answer := range o.Responses {
		replicas = append(replicas, answer.Node)
	}
	return n.Settings.readQuorum(n.Settings.Self).isMetBy(replicas)
}

// hasWriteQuorum reports whether enough nodes have stored the operation's versions. A strict quorum
// counts only the key's N replicas. A sloppy quorum counts fallback nodes too, so two quorums need
// not intersect.
func (n *Node) hasWriteQuorum(o *Operation) bool {
	replicas := slices.Clone(o.Stored)
	for _, h := range o.Hinted {
		if n.Settings.Sloppy && !slices.Contains(replicas, h.Node) {
			replicas = append(replicas, h.Node)
		}
	}
	replicas = slices.DeleteFunc(replicas, func(node protocols.NodeID) bool { return slices.Contains(o.DamagedNodes, node) })
	return n.Settings.writeQuorum(n.Settings.Self).isMetBy(replicas)
}

// isOwner reports whether node is one of the N replicas of the operation's key.
func (n *Node) isOwner(o *Operation, node protocols.NodeID) bool {
	return slices.Contains(o.PreferenceList[:n.Settings.N], node)
}

// storeAll sends the versions of a value that a client's operation must store to each replica of
// the operation's key, except to replicas that are known to have them.
func (n *Node) storeAll(operation *Operation, out *protocols.Effects) {
	operation.Sent = true
	o := *operation // A copy, because this node's own acknowledgement may end the operation.
	for _, owner := range o.PreferenceList[:n.Settings.N] {
		if !slices.Contains(o.Stored, owner) {
			n.sendStore(owner, o.Number, o.Command.Key, o.Versions, 0, out)
		}
	}
}

// sendStore asks the given node, which may be this one, to store the given versions of a key.
// number identifies the client operation at this coordinator. hintFor is normally 0. For hinted
// handoff, it is the unreachable replica to which the receiver must later deliver the versions.
func (n *Node) sendStore(
	node protocols.NodeID, number uint64, key string, versions []Version, hintFor protocols.NodeID, out *protocols.Effects,
) {
	message := Store{Number: number, Key: key, Versions: versions, HintFor: hintFor}
	if node == n.Settings.Self {
		n.onStore(node, message, out)
		return
	}
	o := n.operation(number)
	isRepair := o == nil || o.Phase == PhaseRepair // A repair is never repeated.
	if isRepair || n.admitMessage(o, Transmission{To: node, HintFor: hintFor, IsStore: true}) {
		out.Send(node, message)
	}
}

// onStoreReply records that a node has stored the write of a client operation that this node
// coordinates, and replies to the client once a write quorum of W nodes has. The parameter number
// identifies the operation. hintFor is normally 0. For hinted handoff it is the unreachable replica
// on whose behalf the sender stored the write.
func (n *Node) onStoreReply(sender protocols.NodeID, number uint64, hintFor protocols.NodeID, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil || o.Phase == PhaseFetch {
		return
	}
	hinted := HintLocation{Node: sender, Owner: hintFor}
	switch {
	case hintFor == 0 && !slices.Contains(o.Stored, sender):
		o.Stored = append(o.Stored, sender)
	case hintFor != 0 && !slices.Contains(o.Hinted, hinted):
		o.Hinted = append(o.Hinted, hinted)
	}
	if o.Phase == PhaseStore && !o.Replied && n.hasWriteQuorum(o) {
		if o.Command.Op == kv.Get {
			n.replyRead(o, out)
			return
		}
		n.reply(o, protocols.Reply{Result: kv.Result{Found: o.Found}}, out)
	}
	n.endIfComplete(o, out)
}

// readRepair sends the newest versions to the key's replicas that replied with older ones, and ends
// the operation when all replicas have replied.
func (n *Node) readRepair(o *Operation, out *protocols.Effects) {
	for i := range o.Responses {
		if !coversAll(o.Versions, o.Responses[i].Versions) { // A late reply is newer than the client's result.
			o.Versions = mergeVersions(o.Versions, o.Responses[i].Versions)
			o.Stored = nil
			o.Sent = false
		}
	}
	var behind []protocols.NodeID
	for i := range o.Responses {
		answer := &o.Responses[i]
		switch {
		case !n.isOwner(o, answer.Node) || slices.Contains(o.Stored, answer.Node):
		case coversAll(answer.Versions, o.Versions):
			o.Stored = append(o.Stored, answer.Node)
		case n.Settings.ReadRepair && !o.Sent:
			answer.Versions = o.Versions // Each owner is repaired only once per operation.
			behind = append(behind, answer.Node)
		}
	}
	number := o.Number
	key := o.Command.Key
	versions := o.Versions
	for _, node := range behind {
		out.Note(protocols.Note{Kind: ReadRepaired, Slot: uint64(node), Text: "a replica was out of date"})
		n.sendStore(node, number, key, versions, 0, out)
	}
	if o := n.operation(number); o != nil {
		n.endIfComplete(o, out)
	}
}

// endIfComplete ends an operation once the client has its reply and all of the key's replicas have
// responded.
func (n *Node) endIfComplete(o *Operation, out *protocols.Effects) {
	all := len(o.Stored) >= n.Settings.N
	if o.Phase == PhaseRepair {
		all = !slices.ContainsFunc(o.PreferenceList[:n.Settings.N], func(owner protocols.NodeID) bool { return !o.hasResponseFrom(owner) })
	}
	if o.Replied && all {
		n.endOperation(o, out)
	}
}

// endOperation removes an operation and cancels its timer.
func (n *Node) endOperation(o *Operation, out *protocols.Effects) {
	number := o.Number
	out.CancelTimer(protocols.Timer{Name: timerResend, Key: number})
	n.Operations = slices.DeleteFunc(n.Operations, func(o Operation) bool { return o.Number == number })
}

// onResendTimer retransmits the unanswered messages of the client operation with the given number.
// After HandoffAfter ticks it also contacts fallback nodes in place of the silent replicas. After
// Timeout ticks it gives up.
func (n *Node) onResendTimer(now time.Duration, number uint64, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil {
		return
	}
	o.Ticks++
	if o.Ticks >= n.Settings.Timeout {
		if n.awaitsLateReplies(o) {
			n.scheduleResend(number, out)
		} else {
			n.timeOut(o, out)
		}
		return
	}
	n.scheduleResend(number, out)
	if o.Phase == PhaseStore {
		n.storeAll(o, out)
		n.sendHints(number, out)
		return
	}
	targets := o.PreferenceList[:n.Settings.N]
	if n.Settings.Sloppy && o.Ticks >= n.Settings.HandoffAfter && o.Phase == PhaseFetch {
		targets = o.PreferenceList
	}
	n.fetchAll(now, o, targets, out)
}

// timeOut ends an operation that has timed out. A read, or a write that has only read the old
// versions so far, is refused. A write that was sent to any node may still take effect, so it gets
// no reply.
func (n *Node) timeOut(o *Operation, out *protocols.Effects) {
	if !o.Replied && (o.Phase == PhaseFetch || o.Command.Op == kv.Get) {
		n.reply(o, protocols.Reply{Refusal: protocols.NoQuorum}, out)
	} else if !o.Replied {
		n.Finished = append(n.Finished, FinishedOperation{Number: o.Number, HasTimedOut: true})
	}
	n.endOperation(o, out)
}

// reply sends and caches the reply to an operation, unless the client has since sent a newer
// request.
func (n *Node) reply(o *Operation, reply protocols.Reply, out *protocols.Effects) {
	o.Replied = true
	n.Finished = append(n.Finished, FinishedOperation{Number: o.Number, HasTimedOut: reply.Refusal == protocols.NoQuorum})
	if n.Clients[o.Client].Request == o.Request {
		reply.Client = o.Client
		reply.Request = o.Request
		n.Clients[o.Client] = reply
		*out = append(*out, reply)
	}
}
