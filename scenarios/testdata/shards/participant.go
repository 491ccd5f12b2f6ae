package shards

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// onPrepare locks a part and logs it. It votes NO rather than wait for a lock, so there is no deadlock.
func (n *Node) onPrepare(m Prepare, out *protocols.Effects) {
	result := n.try(m.Part)
	if slices.ContainsFunc(commands(m.Part), func(c kv.Command) bool { return n.Locks[c.Key] != 0 }) {
		n.vote(Vote{Txn: m.Txn, Refusal: protocols.Aborted}, out)
	} else if r, _ := result.(kv.TransactionResult); r.Aborted {
		n.vote(Vote{Txn: m.Txn, Refusal: protocols.Declined}, out)
	} else {
		n.lock(m.Txn, m.Part)
		n.write(Record{Kind: prepared, Txn: m.Txn, Part: m.Part}, out)
		if n.Bug == EarlyVote { // A crash can now erase a part that the others commit.
			n.vote(Vote{Txn: m.Txn, Result: result}, out)
		}
	}
}

// vote sends a vote. After a YES the participant is in doubt, and after a NO it has aborted.
func (n *Node) vote(v Vote, out *protocols.Effects) {
	if v.Refusal == "" {
		out.Note(protocols.Note{Kind: protocols.Voted, Slot: v.Txn, Text: protocols.VoteYes})
		n.setTimer(participantTimer, v.Txn, out)
	} else {
		out.Note(protocols.Note{Kind: protocols.Voted, Slot: v.Txn, Text: protocols.VoteNo})
		out.Note(protocols.Note{Kind: protocols.Decided, Slot: v.Txn, Text: protocols.Abort})
	}
	n.send(coordinator(v.Txn), v, out)
}

// onDecision applies an outcome at once, since whoever takes the locks next writes later in the same log.
// Only the Ack waits for the disk, because it lets the coordinator forget.
func (n *Node) onDecision(m Decision, out *protocols.Effects) {
	if n.Prepared[m.Txn] != nil {
		n.finish(m.Txn, m.Outcome)
		n.write(Record{Kind: m.Outcome, Txn: m.Txn}, out)
		out.Note(protocols.Note{Kind: protocols.Decided, Slot: m.Txn, Text: m.Outcome})
		out.CancelTimer(protocols.Timer{Name: participantTimer, Key: m.Txn})
	} else if m.Outcome == protocols.Commit && !slices.ContainsFunc(n.Writing, func(r Record) bool { return r.Txn == m.Txn }) {
		n.send(coordinator(m.Txn), Ack{Txn: m.Txn}, out) // The first Ack may have been lost.
	}
}

// onParticipantTimeout asks for the outcome. A participant in doubt can do nothing else, however long it waits.
func (n *Node) onParticipantTimeout(txn uint64, out *protocols.Effects) {
	if n.Bug == UnilateralAbort { // The coordinator may have committed.
		n.onDecision(Decision{Txn: txn, Outcome: protocols.Abort}, out)
		return
	}
	n.setTimer(participantTimer, txn, out)
	n.send(coordinator(txn), Inquiry{Txn: txn}, out)
}

// try executes a part on a copy of its keys. The locks ensure that it has the same result when it commits.
func (n *Node) try(part protocols.Command) protocols.Result {
	scratch := kv.NewKV()
	for _, c := range commands(part) {
		if r, _ := n.Store.Query(kv.Command{Op: kv.Get, Key: c.Key}); r.(kv.Result).Found {
			scratch.Execute(kv.Command{Op: kv.Put, Key: c.Key, Value: r.(kv.Result).Value})
		}
	}
	return scratch.Apply(part)
}

// lock takes an exclusive lock on each key of a part. For simplicity, reads do not share locks.
func (n *Node) lock(txn uint64, part protocols.Command) {
	n.Prepared[txn] = part
	for _, c := range commands(part) {
		n.Locks[c.Key] = txn
	}
}

// finish applies or drops a part, and releases its locks.
func (n *Node) finish(txn uint64, outcome string) {
	if outcome == protocols.Commit {
		n.Store.Apply(n.Prepared[txn])
	}
	delete(n.Prepared, txn)
	maps.DeleteFunc(n.Locks, func(_ string, holder uint64) bool { return holder == txn })
}

// commands lists the commands of a request or a part. It returns nil for an unknown type.
func commands(command protocols.Command) []kv.Command {
	if single, ok := command.(kv.Command); ok {
		return []kv.Command{single}
	}
	transaction, _ := command.(kv.Transaction)
	return transaction.Commands
}
