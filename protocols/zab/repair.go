package zab

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// A damaged record must not cause the loss of other records: if two of three nodes have each lost a
// different one, every committed transaction still exists (Alagappan et al., "Protocol-aware
// recovery for consensus-based storage", FAST 2018). A zxid identifies a transaction and the log
// before it. So any node that has the transaction after a gap, or the transaction numbered just
// before that, has exactly the missing ones.
//
// Until its gaps are filled the node cannot lead, and its disk keeps everything, because the
// records after a gap may be the last copy of a committed transaction. But the node can tell how
// long its log was, from any record after the first damaged one or, if there is none, from the
// epoch. So it supports, and counts for, a leader whose history is at least that long, and
// therefore has everything the node ever acknowledged. From then on the log may be truncated,
// because the node still demands that length (Meta.LastZxidBeforeDamage). Only if the length is
// unknown is the node's vote ignored, until a leader has sent it a complete history.

// DamagedTail is the part of a log on disk that begins with the first damaged record.
type DamagedTail struct {
	// Records holds the disk's records from index From on, with nil for each damaged one. It is nil
	// if the log is intact.
	Records []protocols.Record
	// From is the index, in the log on disk, at which the damaged part begins. The log is truncated
	// there once a replacement for the damaged part is available.
	From uint64
	// After is the zxid of the last transaction before Records.
	After Zxid
	// SnapshotDamaged is true if the snapshot is damaged. The records are then useful only to other
	// nodes.
	SnapshotDamaged bool
}

// RepairRequest asks a peer for consecutive transactions that are missing from the sender's log.
type RepairRequest struct {
	// Before is the zxid of the first transaction after the gap in the sender's log.
	Before Zxid
	// Count is the number of missing transactions.
	Count int
}

// RepairReply answers a RepairRequest, in which a node asks a peer for transactions that are
// missing from its damaged log.
type RepairReply struct {
	// Before is copied from the request. It is the zxid that directly follows the missing
	// transactions.
	Before Zxid
	// Transactions holds the requested transactions. It is empty unless the sender has them all.
	Transactions []protocols.Record
}

// firstGap locates the first sequence of consecutive damaged records in the log, which is
// n.DamagedTail.Records[from:to]. The range is empty if no record is damaged. The result `next` is
// the zxid of the transaction after these records, or 0 if unknown. Peers need it to tell which
// transactions are missing.
func (n *Node) firstGap() (from, to int, next Zxid) {
	records := n.DamagedTail.Records
	for from < len(records) && records[from] != nil {
		from++
	}
	for to = from; to < len(records) && records[to] == nil; {
		to++
	}
	last := n.DamagedTail.After
	if from > 0 {
		last = zxidOfRecord(records[from-1])
	}
	switch {
	case n.DamagedTail.SnapshotDamaged: // Peers' log records cannot replace a snapshot.
	case to < len(records):
		next = zxidOfRecord(records[to])
	case last.Epoch() == n.AcceptedEpoch: // The damaged records cannot belong to a later epoch.
		next = last + Zxid(to-from) + 1
	}
	return from, to, next
}

// requestRepair asks the other nodes for copies of the first group of consecutive damaged records
// in this node's log. It does nothing if it cannot tell which transactions those records held.
func (n *Node) requestRepair(out *protocols.Effects) {
	from, to, before := n.firstGap()
	if from == to || before == 0 {
		return
	}
	e := &n.Election
	for _, id := range n.Nodes {
		if id != n.Self && !slices.Contains(e.AskedForRepair, id) {
			e.AskedForRepair = append(e.AskedForRepair, id)
			out.Send(id, RepairRequest{Before: before, Count: to - from})
		}
	}
}

// allowRepairRequest records that n.Nodes[position] has been heard, and so may be asked again. A silent
// peer may be sending a large reply, and further copies would keep its votes waiting in the link.
func (n *Node) allowRepairRequest(position int) {
	e := &n.Election
	e.AskedForRepair = slices.DeleteFunc(e.AskedForRepair, func(id protocols.NodeID) bool { return id == n.Nodes[position] })
}

// handle answers a peer that is repairing its damaged log. The reply holds the requested
// transactions, or none if this node lacks any of them.
func (m RepairRequest) handle(n *Node, position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], RepairReply{Before: m.Before, Transactions: n.transactionsBefore(m.Before, m.Count)})
}

// transactionsBefore returns the transactions that directly precede the given zxid in the log, for
// a peer that is repairing its damaged log. count says how many are wanted. The result is nil if
// the node is not sure that it has them all, or if they are too large for one message.
func (n *Node) transactionsBefore(next Zxid, count int) []protocols.Record {
	var log []protocols.Record
	for _, entry := range n.History.Entries {
		log = append(log, entry.Transaction)
	}
	log = append(log, n.DamagedTail.Records...)
	end := slices.IndexFunc(log, func(record protocols.Record) bool { return zxidOfRecord(record) == next })
	if end < 0 && next.Counter() > 1 {
		end = 1 + slices.IndexFunc(log, func(record protocols.Record) bool { return zxidOfRecord(record) == next-1 })
	}
	if count < 1 || count > end || slices.Contains(log[end-count:end], nil) {
		return nil
	}
	bytes := 0
	for _, record := range log[end-count : end] {
		bytes += kv.SizeOf(record.(Transaction).Command)
	}
	if bytes > compaction.MaxRetainedBytes {
		return nil
	}
	return log[end-count : end]
}

// zxidOfRecord returns a record's zxid, or 0 if the record is unreadable.
func zxidOfRecord(record protocols.Record) Zxid {
	transaction, _ := record.(Transaction)
	return transaction.Zxid
}

// handle replaces the first consecutive range of damaged records by the transactions that a peer has sent.
func (m RepairReply) handle(n *Node, position int, out *protocols.Effects) {
	n.allowRepairRequest(position)
	from, to, before := n.firstGap()
	if from == to || before == 0 || m.Before != before || len(m.Transactions) != to-from || n.Role != Looking {
		return
	}
	repaired := slices.Concat(n.DamagedTail.Records[:from], m.Transactions, n.DamagedTail.Records[to:])
	if !n.continuesLog(repaired) {
		return
	}
	n.DamagedTail.Records = repaired
	if slices.Contains(n.DamagedTail.Records, nil) {
		n.requestRepair(out)
		return
	}
	n.restoreRepairedTail(out)
	n.startElectionRound(out)
}

// restoreRepairedTail runs when peers have supplied copies of all damaged log records. It rewrites
// the log from the first damaged record on.
func (n *Node) restoreRepairedTail(out *protocols.Effects) {
	records := n.DamagedTail.Records
	n.discardDamagedTail()
	// The repair is reported first, because it explains any change of members that the records cause.
	last := max(n.History.Last(), records[len(records)-1].(Transaction).Zxid)
	out.Note(protocols.Note{Kind: LogRepaired, Slot: uint64(last)})
	for _, record := range records {
		if transaction := record.(Transaction); transaction.Zxid > n.History.Last() { // Earlier ones are in the snapshot.
			n.appendLog(&transaction, record, out)
		}
	}
	n.clearDamageIfRepaired()
	n.writeMeta()
	n.updateOwnDisk()
}

// discardDamagedTail truncates the log on disk at its first damaged record. Call it only when
// replacements for the removed records are at hand, from a leader's history or from peers' intact
// copies.
func (n *Node) discardDamagedTail() {
	if n.DamagedTail.Records == nil {
		return
	}
	n.writeMeta()
	n.truncateDisk(n.DamagedTail.From)
	if n.DamagedTail.SnapshotDamaged {
		n.Storage.Queue(protocols.SaveSnapshot{Snapshot: n.SavedSnapshot}) // An empty snapshot replaces the damaged one.
	}
	n.DamagedTail = DamagedTail{}
}

// unknownZxid stands for the end of a damaged log whose former length cannot be determined.
const unknownZxid Zxid = math.MaxUint64

// damagedLogEnd returns the highest zxid that the log may have held before it was damaged, or
// unknownZxid.
func (n *Node) damagedLogEnd() Zxid {
	records := n.DamagedTail.Records
	last := n.DamagedTail.After
	readable := len(records)
	for readable > 0 && records[readable-1] == nil {
		readable--
	}
	if readable > 0 {
		last = zxidOfRecord(records[readable-1])
	}
	if readable < len(records) && last.Epoch() != n.AcceptedEpoch {
		return unknownZxid // The last records may belong to a later epoch.
	}
	return last + Zxid(len(records)-readable)
}

// clearDamageIfRepaired ends the repair of a log that was found damaged on disk. It does so only
// once no damaged records remain and the log again reaches the last zxid that it had before the
// damage.
func (n *Node) clearDamageIfRepaired() {
	if n.DamagedTail.Records == nil && n.LastZxidBeforeDamage <= n.History.Last() {
		n.LastZxidBeforeDamage = 0
	}
}
