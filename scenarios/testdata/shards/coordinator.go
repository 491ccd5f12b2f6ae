package shards

import (
	"hash/crc32"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// These are the phases of a Transaction. An aborted one has none, because it is forgotten at once.
const voting, logging, announcing = "voting", "logging", "announcing"

// Transaction is what the coordinator knows about a request.
type Transaction struct {
	Phase   string
	Info    protocols.TxnInfo
	Command protocols.Command
	Results []kv.Result        // Results holds the result of each command whose owner has voted.
	Awaited []protocols.NodeID // Awaited lists the participants whose Vote or Ack is missing.
}

// coordinator returns the node that began a transaction, whose ID is in the low bits of its number.
func coordinator(txn uint64) protocols.NodeID { return protocols.NodeID(txn & 0xffff) }

func (n *Node) owner(key string) protocols.NodeID {
	return n.Nodes[crc32.ChecksumIEEE([]byte(key))%uint32(len(n.Nodes))]
}

// onRequested splits a request by owner, and asks for votes.
func (n *Node) onRequested(e protocols.Requested, out *protocols.Effects) {
	all := commands(e.Command)
	if len(all) == 0 {
		out.Refuse(e.Client, e.Request, protocols.Unsupported)
		return
	}
	if n.Synced == 0 { // Until this start is on disk, the next one could reuse its numbers.
		n.Early = append(n.Early, e)
		return
	}
	n.Begun++
	txn := n.Boots<<48 | n.Begun<<16 | uint64(n.Self)
	parts := map[protocols.NodeID][]kv.Command{}
	for _, c := range all {
		parts[n.owner(c.Key)] = append(parts[n.owner(c.Key)], c)
	}
	info := protocols.TxnInfo{Client: e.Client, Request: e.Request, Participants: slices.Sorted(maps.Keys(parts))}
	n.Active[txn] = Transaction{
		Phase: voting, Info: info, Command: e.Command, Results: make([]kv.Result, len(all)), Awaited: slices.Clone(info.Participants),
	}
	out.Note(protocols.Note{Kind: protocols.TxnStarted, Slot: txn, Value: info})
	n.setTimer(coordinatorTimer, txn, out)
	for _, participant := range info.Participants {
		part := e.Command // A lone CAS that fails is an answer and no abort, so it must stay a kv.Command.
		if _, ok := part.(kv.Transaction); ok {
			part = kv.Transaction{Commands: parts[participant]}
		}
		if n.Active[txn].Phase == voting { // This node's own NO arrives at once.
			n.send(participant, Prepare{Txn: txn, Part: part}, out)
		}
	}
}

// onVote aborts at the first NO, and logs the decision to commit at the last YES.
func (n *Node) onVote(from protocols.NodeID, m Vote, out *protocols.Effects) {
	t := n.Active[m.Txn]
	if t.Phase != voting {
		return
	}
	if m.Refusal != "" {
		n.abort(m.Txn, m.Refusal, out)
		return
	}
	if single, ok := m.Result.(kv.Result); ok {
		t.Results[0] = single
	} else {
		results := m.Result.(kv.TransactionResult).Results
		for i, c := range commands(t.Command) {
			if n.owner(c.Key) == from {
				t.Results[i], results = results[0], results[1:]
			}
		}
	}
	if t.Awaited = without(t.Awaited, from); len(t.Awaited) == 0 {
		t.Phase = logging
		n.write(Record{Kind: decided, Txn: m.Txn, Participants: t.Info.Participants}, out)
	}
	n.Active[m.Txn] = t
	if t.Phase == logging && n.Bug == EarlyCommit { // After a crash, this node may presume abort.
		n.commit(m.Txn, out)
	}
}

// abort needs neither a record nor Acks, because abort is the answer about any unknown transaction.
func (n *Node) abort(txn uint64, refusal string, out *protocols.Effects) {
	info := n.Active[txn].Info
	n.forget(txn, out)
	out.Note(protocols.Note{Kind: protocols.Decided, Slot: txn, Text: protocols.Abort})
	out.Refuse(info.Client, info.Request, refusal)
	for _, participant := range info.Participants {
		n.send(participant, Decision{Txn: txn, Outcome: protocols.Abort}, out)
	}
}

// commit tells the participants and the client.
func (n *Node) commit(txn uint64, out *protocols.Effects) {
	t := n.Active[txn]
	n.Active[txn] = Transaction{Phase: announcing, Awaited: slices.Clone(t.Info.Participants)}
	n.announce(txn, out)
	var result protocols.Result = kv.TransactionResult{Results: t.Results}
	if _, ok := t.Command.(kv.Command); ok {
		result = t.Results[0]
	}
	out.Reply(t.Info.Client, t.Info.Request, result)
}

// announce sends the commit to the participants that have not acknowledged it.
func (n *Node) announce(txn uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.Decided, Slot: txn, Text: protocols.Commit})
	n.setTimer(coordinatorTimer, txn, out)
	for _, participant := range n.Active[txn].Awaited {
		n.send(participant, Decision{Txn: txn, Outcome: protocols.Commit}, out)
	}
}

// onAck forgets a commit once no participant can ask about it again.
func (n *Node) onAck(from protocols.NodeID, txn uint64, out *protocols.Effects) {
	if t := n.Active[txn]; t.Phase == announcing {
		t.Awaited = without(t.Awaited, from)
		if n.Active[txn] = t; len(t.Awaited) == 0 {
			n.forget(txn, out)
			n.write(Record{Kind: ended, Txn: txn}, out)
		}
	}
}

// onCoordinatorTimeout gives up on missing votes, but never on missing Acks.
func (n *Node) onCoordinatorTimeout(txn uint64, out *protocols.Effects) {
	switch n.Active[txn].Phase {
	case voting:
		n.abort(txn, protocols.Aborted, out)
	case announcing:
		n.announce(txn, out)
	}
}

func (n *Node) forget(txn uint64, out *protocols.Effects) {
	delete(n.Active, txn)
	out.CancelTimer(protocols.Timer{Name: coordinatorTimer, Key: txn})
}

// without returns a new list, because a caller further up may be iterating over the old one.
func without(nodes []protocols.NodeID, node protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool { return id == node })
}
