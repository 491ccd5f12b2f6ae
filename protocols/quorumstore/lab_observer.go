package quorumstore

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol. It counts a reply only for the operation whose number the reply
// has, so an answer that rests on replies to an earlier operation lacks its quorum.
type observer struct {
	// open lists the operations that the node coordinates and has not answered.
	open []observedOperation
	// lastNumber is the number of the latest operation that was added to open.
	lastNumber uint64
}

// observedOperation holds the replies that a coordinator has received for one operation.
type observedOperation struct {
	number, request uint64
	client          protocols.ClientID
	isRead          bool
	// isReplica is true if the coordinator itself may store the key.
	isReplica bool
	// fetched and stored list the other nodes that have sent their versions, and that have
	// acknowledged the new ones.
	fetched, stored []protocols.NodeID
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	if s.Boot != nil {
		checkRecovery(s, n)
	}
	from, message := s.Received()
	switch m := message.(type) {
	case FetchReply:
		operation := n.operation(m.Number)
		o.recordReply(from, m.Number, true, operation == nil || operation.Phase == PhaseStore && coversAll(m.Versions, operation.Versions))
	case StoreReply:
		o.recordReply(from, m.Number, false, true)
		if operation := n.operation(m.Number); operation != nil && operation.Phase == PhaseStore && len(operation.DamagedNodes) == 0 && !s.Withheld {
			quorum := n.Settings.writeQuorum(n.Settings.Self)
			ok := operation.Replied || !quorum.isMetBy(operation.Stored)
			steprule.Require(s, steprule.CommitProgress, ok, "steprule.progress.write", len(operation.Stored), quorum.Size)
		}
	}
	for _, effect := range s.Effects {
		if reply, ok := effect.(protocols.Reply); ok {
			o.checkReply(s, n, reply)
		}
	}
	if _, isTimer := s.Event.(protocols.TimerFired); isTimer {
		o.open = slices.DeleteFunc(o.open, func(open observedOperation) bool { return n.operation(open.number) == nil })
	}
	first := len(n.Operations)
	for first > 0 && n.Operations[first-1].Number > o.lastNumber {
		first--
	}
	for i := first; i < len(n.Operations); i++ {
		operation := &n.Operations[i]
		o.lastNumber = operation.Number
		if !operation.Replied {
			o.open = append(o.open, observedOperation{
				number: operation.Number, request: operation.Request, client: operation.Client,
				isRead: operation.Command.Op == kv.Get, isReplica: slices.Contains(operation.PreferenceList, n.Settings.Self),
			})
		}
	}
}

// recordReply records that a node has sent its versions for the operation with the given number, or
// has shown that it stores the operation's versions, or both.
func (o *observer) recordReply(from protocols.NodeID, number uint64, fetched, stored bool) {
	for i := range o.open {
		if open := &o.open[i]; open.number == number {
			if fetched && !slices.Contains(open.fetched, from) {
				open.fetched = append(open.fetched, from)
			}
			if stored && !slices.Contains(open.stored, from) {
				open.stored = append(open.stored, from)
			}
		}
	}
}

// checkReply checks that the answer to a client rests on a read quorum or on a write quorum.
func (o *observer) checkReply(s *steprule.Step, n *Node, reply protocols.Reply) {
	i := slices.IndexFunc(o.open, func(open observedOperation) bool { return open.client == reply.Client && open.request == reply.Request })
	if i < 0 {
		return
	}
	open := o.open[i]
	o.open = slices.Delete(o.open, i, i+1)
	if reply.Refusal != "" {
		return
	}
	self := n.Settings.Self
	if open.isReplica {
		open.fetched = append(open.fetched, self)
		if operation := n.operation(open.number); operation == nil || len(n.Hints) > 0 || coversAll(n.Cells[operation.Command.Key].Versions, operation.Versions) ||
			slices.ContainsFunc(operation.Hinted, func(h HintLocation) bool { return h.Node == n.Settings.Self }) {
			open.stored = append(open.stored, self)
		}
	}
	if open.isRead {
		quorum := n.Settings.readQuorum(self)
		steprule.Require(s, steprule.ReadQuorum, quorum.isMetBy(open.fetched), "steprule.read.replies", len(open.fetched), quorum.Size)
	} else {
		quorum := n.Settings.writeQuorum(self)
		steprule.Require(s, steprule.CommitQuorum, quorum.isMetBy(open.stored), "steprule.commit.replies", len(open.stored), quorum.Size)
	}
}

// checkRecovery compares a node that has just started with its disk, and with its state before the crash.
func checkRecovery(s *steprule.Step, n *Node) {
	meta, _ := s.Boot.Disk.Meta.(Meta)
	isDamaged := s.Boot.Disk.DescribeDamage() != ""
	previous, hasPrevious := steprule.PreviousNode[*Node](s)
	if hasPrevious {
		meta.Incarnation = previous.Incarnation
		meta.Damaged = previous.Damaged
	}
	steprule.RequireRecovered(s, n.Incarnation > meta.Incarnation, "Incarnation", n.Incarnation, meta.Incarnation+1)
	steprule.RequireRecovered(s, n.Damaged || !isDamaged && !meta.Damaged, "Damaged", n.Damaged, true)
	if !hasPrevious || isDamaged {
		return
	}
	for _, key := range ordered.Keys(previous.Cells) {
		versions := previous.Cells[key].Versions
		ok := coversAll(n.Cells[key].Versions, versions) || isExpired(versions, s.Clock, n.Settings.TombstoneAge)
		steprule.Require(s, steprule.Recovery, ok, "steprule.forgotten-key", key, 0)
	}
	for _, hint := range previous.Hints {
		held, _ := n.storedVersions(hint.Owner, hint.Key)
		steprule.Require(s, steprule.Recovery, coversAll(held, hint.Versions), "steprule.forgotten-key", hint.Key, 0)
	}
}
