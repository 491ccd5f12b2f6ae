package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// The node that a client asks coordinates the operation, whether it owns the key or not. It
// must answer only what the quorums confirm, refuse only what surely has not happened, and
// stay silent when it cannot know.

// Phase is what an operation is doing.
type Phase string

// The phases. A read is PhaseFetch, with write-back also PhaseStore, and then PhaseTidy; a
// write is PhaseFetch, unless the clock gives its version, and then PhaseStore. An answered
// operation stays until all owners have replied, so that they get what they lack, or until
// it times out.
const (
	PhaseFetch Phase = "fetch" // asks R replicas what they hold
	PhaseStore Phase = "store" // has W replicas keep Versions
	PhaseTidy  Phase = "tidy"  // the client has its answer: who lacks Versions gets them
)

// Operation is one request under way.
type Operation struct {
	Number  uint64
	Client  protocols.ClientID
	Request uint64
	Command kv.Command
	Phase   Phase
	// Replied: the client has its answer.
	Replied bool
	// Found, for a delete: there was a value. With lww this is not checked.
	Found bool
	// Order is the preference list: N owners, then the stand-ins.
	Order []protocols.NodeID
	// Ticks counts how often it was asked again.
	Ticks uint64
	// Answers are the replies to PhaseFetch, one per node.
	Answers []Answer
	// Versions are to be stored; Sent says that all owners were told so. Stored are the
	// owners that have them, Hinted the stand-ins that do, for one owner or several.
	Versions []Version
	Sent     bool
	Stored   []protocols.NodeID
	Hinted   []HintedAt
	// Forgetful are nodes that have since lost a disk: their replies about it do not count.
	Forgetful []protocols.NodeID
}

// Answer is what a replica holds.
type Answer struct {
	Node     protocols.NodeID
	Versions []Version
}

// HintedAt says that a stand-in holds a hint for an owner.
type HintedAt struct{ Node, Owner protocols.NodeID }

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
		n.Waiting = append(n.Waiting, r)
		return
	}
	n.Clients[r.Client] = protocols.Reply{Client: r.Client, Request: r.Request}
	n.Operations = append(n.Operations, Operation{
		Number: n.next(), Client: r.Client, Request: r.Request, Command: command,
		Phase: PhaseFetch, Order: n.Settings.preference(command.Key),
	})
	o := &n.Operations[len(n.Operations)-1]
	n.wakeLater(o.Number, out)
	if command.Op != kv.Get && n.Settings.Conflicts == conflictsLWW {
		n.write(now, o, nil, out)
		return
	}
	n.fetchAll(now, o, o.Order[:n.Settings.N], out)
}

func (n *Node) wakeLater(number uint64, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerResend, Key: number}, n.Settings.Tick, n.Settings.Tick*5/4)
}

// fetchAll asks the nodes that have not yet answered, possibly including this one, what
// they hold. The others are asked first: the node's own answer may end the operation.
func (n *Node) fetchAll(now time.Duration, o *Operation, nodes []protocols.NodeID, out *protocols.Effects) {
	self := false
	for _, node := range nodes {
		switch {
		case o.heard(node):
		case node == n.Settings.Self:
			self = true
		default:
			out.Send(node, Fetch{Number: o.Number, Key: o.Command.Key})
		}
	}
	if self && !n.Damaged {
		n.answered(now, n.Settings.Self, o.Number, n.held(o.Command.Key), out)
	}
}

// heard reports whether a node has said what it holds.
func (o *Operation) heard(node protocols.NodeID) bool {
	return slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Node == node })
}

// answered records what a replica holds.
func (n *Node) answered(
	now time.Duration, from protocols.NodeID, number uint64, versions []Version, out *protocols.Effects,
) {
	o := n.operation(number)
	if o == nil || o.heard(from) {
		return
	}
	o.Answers = append(o.Answers, Answer{Node: from, Versions: versions})
	switch {
	case o.Phase == PhaseTidy:
		n.tidy(o, out)
	case o.Phase == PhaseStore:
		if n.isOwner(o, from) && coversAll(versions, o.Versions) {
			n.stored(from, number, 0, out)
		}
	case len(o.Answers) >= n.Settings.R:
		var merged []Version
		for _, answer := range o.Answers {
			merged = merge(merged, answer.Versions)
		}
		if o.Command.Op == kv.Get {
			n.read(o, merged, out)
		} else {
			n.write(now, o, merged, out)
		}
	}
}

// read continues with what R replicas hold. Without write-back that is the answer. It is
// not linearizable even if R+W > N: of two successive readers, the first may reach a
// replica that has an unfinished write while the second does not. With write-back (Attiya,
// Bar-Noy, Dolev 1995) a value is returned only when W replicas hold it, so every later
// reader sees it or a newer one.
func (n *Node) read(o *Operation, merged []Version, out *protocols.Effects) {
	o.Versions, o.Stored = merged, nil
	for _, answer := range o.Answers {
		if n.isOwner(o, answer.Node) && coversAll(answer.Versions, merged) {
			o.Stored = append(o.Stored, answer.Node)
		} else if n.Settings.Sloppy && coversAll(answer.Versions, merged) {
			o.Hinted = append(o.Hinted, HintedAt{Node: answer.Node})
		}
	}
	if !n.Settings.WriteBack || len(merged) == 0 || n.enough(o) {
		n.replyRead(o, out)
		return
	}
	o.Phase = PhaseStore
	n.storeAll(o, out)
}

// replyRead answers a read, and then sends replicas what they lack.
func (n *Node) replyRead(o *Operation, out *protocols.Effects) {
	answer, values := result(o.Versions)
	if values > 1 {
		out.Note(protocols.Note{Kind: SiblingsRead, Text: "concurrent versions"})
	}
	n.reply(o, protocols.Reply{Result: answer}, out)
	o.Phase = PhaseTidy
	n.tidy(o, out)
}

// write creates the new version and has it stored.
func (n *Node) write(now time.Duration, o *Operation, merged []Version, out *protocols.Effects) {
	o.Phase = PhaseStore
	version := Version{
		Stamp: Stamp{Client: o.Client, Request: o.Request}, Value: o.Command.Value,
		Deleted: o.Command.Op == kv.Delete,
	}
	if version.Deleted {
		before, _ := result(merged)
		o.Found, version.Value, version.DeletedAt = before.Found, "", now
	}
	switch n.Settings.Conflicts {
	case conflictsLWW:
		version.Stamp.Time, version.Stamp.Node = int64(now), n.Settings.Self
	case conflictsLogical:
		version.Stamp.Time, version.Stamp.Node = highest(merged)+1, n.Settings.Self
	case conflictsSiblings:
		version.Context = context(merged)
		if o.Request > 1 {
			version.Context = join(version.Context, []VectorEntry{{o.Client, o.Request - 1}})
		}
	}
	o.Versions = []Version{version}
	if n.Settings.Conflicts == conflictsSiblings && seen(version.Context, version.Stamp) {
		o.Versions = merged // the same request was carried out before, by way of another node
	}
	n.storeAll(o, out)
}

// enough reports whether as many nodes as W requires store the versions. Under the strict
// rule they must be owners. Under the sloppy one stand-ins count too, so two quorums need
// not intersect.
func (n *Node) enough(o *Operation) bool {
	keep := slices.Clone(o.Stored)
	for _, h := range o.Hinted {
		if n.Settings.Sloppy && !slices.Contains(keep, h.Node) {
			keep = append(keep, h.Node)
		}
	}
	keep = slices.DeleteFunc(keep, func(node protocols.NodeID) bool { return slices.Contains(o.Forgetful, node) })
	return len(keep) >= n.Settings.W
}

func (n *Node) isOwner(o *Operation, node protocols.NodeID) bool {
	return slices.Contains(o.Order[:n.Settings.N], node)
}

// storeAll sends the versions to all owners not known to store them.
func (n *Node) storeAll(operation *Operation, out *protocols.Effects) {
	operation.Sent = true
	o := *operation // a copy: with an answer of this node's own it may be over
	for _, owner := range o.Order[:n.Settings.N] {
		if !slices.Contains(o.Stored, owner) {
			n.store(owner, o.Number, o.Command.Key, o.Versions, 0, out)
		}
	}
}

// store has a node, which may be this one, keep versions.
func (n *Node) store(
	node protocols.NodeID, number uint64, key string, versions []Version, owner protocols.NodeID, out *protocols.Effects,
) {
	message := Store{Number: number, Key: key, Versions: versions, HintFor: owner}
	if node == n.Settings.Self {
		n.onStore(node, message, out)
	} else {
		out.Send(node, message)
	}
}

// stored records that a node has stored an operation's versions, for an owner or, if that
// is 0, as an owner.
func (n *Node) stored(from protocols.NodeID, number uint64, owner protocols.NodeID, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil || o.Phase == PhaseFetch {
		return
	}
	hinted := HintedAt{Node: from, Owner: owner}
	switch {
	case owner == 0 && !slices.Contains(o.Stored, from):
		o.Stored = append(o.Stored, from)
	case owner != 0 && !slices.Contains(o.Hinted, hinted):
		o.Hinted = append(o.Hinted, hinted)
	}
	if o.Phase == PhaseStore && !o.Replied && n.enough(o) {
		if o.Command.Op == kv.Get {
			n.replyRead(o, out)
			return
		}
		n.reply(o, protocols.Reply{Result: kv.Result{Found: o.Found}}, out)
	}
	n.finish(o, out)
}

// tidy sends the missing versions to owners that replied with less than was read (read
// repair), and ends the operation when all have replied.
func (n *Node) tidy(o *Operation, out *protocols.Effects) {
	for i := range o.Answers {
		if !coversAll(o.Versions, o.Answers[i].Versions) { // newer than what was answered
			o.Versions, o.Stored, o.Sent = merge(o.Versions, o.Answers[i].Versions), nil, false
		}
	}
	var behind []protocols.NodeID
	for i := range o.Answers {
		answer := &o.Answers[i]
		switch {
		case !n.isOwner(o, answer.Node) || slices.Contains(o.Stored, answer.Node):
		case coversAll(answer.Versions, o.Versions):
			o.Stored = append(o.Stored, answer.Node)
		case n.Settings.ReadRepair && !o.Sent:
			answer.Versions = o.Versions // sent once, as far as this operation goes
			behind = append(behind, answer.Node)
		}
	}
	number, key, versions := o.Number, o.Command.Key, o.Versions
	for _, node := range behind {
		out.Note(protocols.Note{Kind: ReadRepaired, Slot: uint64(node), Text: "a replica was out of date"})
		n.store(node, number, key, versions, 0, out)
	}
	if o := n.operation(number); o != nil {
		n.finish(o, out)
	}
}

// finish ends an operation that was answered and that all owners have answered.
func (n *Node) finish(o *Operation, out *protocols.Effects) {
	all := len(o.Stored) >= n.Settings.N
	if o.Phase == PhaseTidy {
		all = !slices.ContainsFunc(o.Order[:n.Settings.N], func(owner protocols.NodeID) bool { return !o.heard(owner) })
	}
	if o.Replied && all {
		n.end(o, out)
	}
}

func (n *Node) end(o *Operation, out *protocols.Effects) {
	number := o.Number
	out.CancelTimer(protocols.Timer{Name: timerResend, Key: number})
	n.Operations = slices.DeleteFunc(n.Operations, func(o Operation) bool { return o.Number == number })
}

// onResendDue resends to nodes that have not answered: messages get lost. After a while it
// asks stand-ins instead of owners, and in the end it gives up.
func (n *Node) onResendDue(now time.Duration, number uint64, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil {
		return
	}
	o.Ticks++
	if o.Ticks >= n.Settings.Patience {
		n.giveUp(o, out)
		return
	}
	n.wakeLater(number, out)
	if o.Phase == PhaseStore {
		n.storeAll(o, out)
		n.hint(number, out)
		return
	}
	asked := o.Order[:n.Settings.N]
	if n.Settings.Sloppy && o.Ticks >= n.Settings.HandoffAfter && o.Phase == PhaseFetch {
		asked = o.Order
	}
	n.fetchAll(now, o, asked, out)
}

// giveUp ends an operation that has timed out. If it has only fetched, it has changed
// nothing and is refused. Once it has asked any node to store, its write may surface at any
// time; the outcome is unknown, so there is no answer.
func (n *Node) giveUp(o *Operation, out *protocols.Effects) {
	if !o.Replied && (o.Phase == PhaseFetch || o.Command.Op == kv.Get) {
		n.reply(o, protocols.Reply{Refusal: protocols.NoQuorum}, out)
	}
	n.end(o, out)
}

// reply answers the client, if it still waits for this request.
func (n *Node) reply(o *Operation, reply protocols.Reply, out *protocols.Effects) {
	o.Replied = true
	if n.Clients[o.Client].Request == o.Request {
		reply.Client, reply.Request = o.Client, o.Request
		n.Clients[o.Client] = reply
		*out = append(*out, reply)
	}
}
