package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// watermark covers all of this coordinator's transactions but the unfinished ones that it has begun since
// its latest restart. The coordinator sends it to other nodes, so that they can forget the others.
func (n *Node) watermark() resource.Watermark {
	var open []uint64
	for i := range n.Leaders {
		if id := n.Leaders[i].Transaction; n.Coordinates(id) && id.Seq() >= n.FirstSeq {
			open = append(open, id.Seq())
		}
	}
	return resource.NewWatermark(n.IDs.Next, open)
}

// forgetBelow makes the acceptor discard its state for those of the given coordinator's transactions
// from firstSeq on that watermark covers. The caller must know that each of them has finished at every
// participant at which it changes data, or can never commit.
func (n *Node) forgetBelow(coordinator protocols.NodeID, watermark resource.Watermark, firstSeq uint64, out *protocols.Effects) {
	at, _ := n.Acceptors.Search(resource.NewID(coordinator, max(firstSeq, 1)))
	for at < len(n.Acceptors) && n.Acceptors[at].Transaction.Coordinator() == coordinator {
		if a := &n.Acceptors[at]; watermark.Covers(a.Transaction.Seq()) && !n.owesAnswer(a) {
			n.forget(a, out)
			n.Acceptors = slices.Delete(n.Acceptors, at, at+1)
		} else {
			at++
		}
	}
}

// owesAnswer reports whether the acceptor's answer to the leader of a higher ballot waits for the disk. A participant
// that has missed an abort needs that answer, although the coordinator is done with the transaction.
func (n *Node) owesAnswer(a *Acceptor) bool { return a.Promised > 0 && a.Mark > n.DurableMark }

// forget discards a finished transaction at this acceptor; the argument `a` is the acceptor's state
// for that transaction. forget records this in the log and cancels the transaction's timer. All
// that remains is an upper bound on the promised ballot, in n.Floors. The caller must remove `a`
// from n.Acceptors.
func (n *Node) forget(a *Acceptor, out *protocols.Effects) {
	if a.Promised > 0 || a.Values != nil {
		n.Journal.Append(Forgotten{Transaction: a.Transaction})
	}
	n.raiseFloor(a)
	out.CancelTimer(txnmanager.TimerOf(timerForget, a.Transaction))
}

// raiseFloor keeps an acceptor's promise in force when the acceptor discards its state for a
// transaction. The parameter a is that state. n.Floors holds, for each coordinator, the lowest
// ballot that the acceptor still accepts for discarded transactions. raiseFloor raises that entry
// to at least the promised ballot, so that a late message from an old leader is rejected.
func (n *Node) raiseFloor(a *Acceptor) {
	if a.minBallot() == 0 {
		return
	}
	coordinator := a.Transaction.Coordinator()
	at := slices.IndexFunc(n.Floors, func(f Floor) bool { return f.Coordinator == coordinator })
	if at < 0 {
		at = len(n.Floors)
		n.Floors = append(n.Floors, Floor{Coordinator: coordinator})
	}
	f := &n.Floors[at]
	f.MaxSeq, f.Ballot = max(f.MaxSeq, a.Transaction.Seq()), max(f.Ballot, a.minBallot())
}

// floorBallot protects promises that this acceptor has forgotten by discarding its state for old
// transactions. It returns an upper bound on the ballots that the acceptor may have promised in the
// given transaction, or 0 if the transaction cannot be among the discarded ones.
func (n *Node) floorBallot(id resource.ID) Ballot {
	for _, f := range n.Floors {
		if f.Coordinator == id.Coordinator() && id.Seq() <= f.MaxSeq {
			return f.Ballot
		}
	}
	return 0
}

// setForgetTimer starts a timer for the given transaction. When it fires, this acceptor asks the
// participants whether the transaction has finished, so that it can discard its state for it.
func (n *Node) setForgetTimer(id resource.ID, out *protocols.Effects) {
	delay := 4 * n.Settings.Timeout()
	out.SetTimer(txnmanager.TimerOf(timerForget, id), delay, delay+n.Settings.Timeout())
}

// onForgetTimer makes an acceptor ask the coordinator and the participants that write whether a
// transaction has finished, so that it can discard its state. Normally the acceptor learns that
// from the messages of later transactions. The timer is for when the coordinator has crashed or is
// idle.
func (n *Node) onForgetTimer(id resource.ID, out *protocols.Effects) {
	a := n.Acceptors.Find(id)
	if a == nil {
		return
	}
	if a.Promised == 0 && a.Values == nil {
		// The acceptor has promised and accepted nothing, so no node relies on its state.
		n.Acceptors.Remove(id)
		return
	}
	n.setForgetTimer(id, out)
	for _, node := range a.possibleLeaders() {
		if !slices.Contains(a.FinishedAt, node) {
			n.Send(node, AskFinished{Transaction: id, IsManager: slices.Contains(a.Managers, node)}, out)
		}
	}
}

// possibleLeaders returns the nodes that may still lead a ballot of the transaction: the resource
// managers (the participants that write) and the coordinator, which may only have been paused.
func (a *Acceptor) possibleLeaders() []protocols.NodeID {
	return txnmanager.Union(a.Managers, a.Transaction.Coordinator())
}

// onAskFinished answers an acceptor that asks whether a transaction has finished here, so that it
// can discard its state. The node stays silent while the transaction is in progress.
//
// A resource manager's answer must stay true after a crash: if it were prepared again, by a lost abort
// record or by a late Prepare, it would lead a ballot among acceptors that have forgotten the decision.
// Only a commit is known to be on disk. An abort need not be, and a watermark is saved only by a snapshot.
func (n *Node) onAskFinished(from protocols.NodeID, m AskFinished, out *protocols.Effects) {
	id := m.Transaction
	answer := Finished(m)
	if n.Processes.Find(id) != nil || n.Leaders.Find(id) != nil {
		return
	}
	decision, finished := n.Store.IsFinished(id)
	switch {
	case !m.IsManager || decision == resource.Commit:
		n.Send(from, answer, out)
	case !finished || decision == resource.Abort:
		n.participant().AbortDurably(id, from, answer, out)
	case !slices.ContainsFunc(n.Closing.Messages, func(d txnmanager.DeferredMessage) bool { return d.Message == answer }):
		n.Force(&n.Closing, id, Closed{Transaction: id}, reasonClosed, out)
		n.SendWhenDurable(&n.Closing, from, answer, out)
	}
}

// onFinished records, at an acceptor, that the sender of m is done with a transaction. The acceptor
// forgets the transaction once every node that could lead a ballot for it is done. Those nodes are
// the coordinator and the participants that write.
func (n *Node) onFinished(from protocols.NodeID, m Finished, out *protocols.Effects) {
	a := n.Acceptors.Find(m.Transaction)
	if a == nil || slices.Contains(a.FinishedAt, from) || !slices.Contains(a.possibleLeaders(), from) {
		return
	}
	if a.Mark > n.DurableMark {
		return // It could not forget yet, so it must ask again.
	}
	a.FinishedAt = append(a.FinishedAt, from)
	if len(a.FinishedAt) == len(a.possibleLeaders()) {
		n.forget(a, out)
		n.Acceptors.Remove(m.Transaction)
	}
}
