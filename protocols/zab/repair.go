package zab

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// An unreadable record must cost no more than that record: if two of three nodes have each
// lost one, everything committed is still there (Alagappan et al., "Protocol-aware recovery
// for consensus-based storage", FAST 2018). A zxid names a transaction and the log before
// it. So any node that has the transaction after the gap, or the one numbered just before
// that, has exactly the missing ones.
//
// Until its gaps are closed the node cannot lead, and its disk keeps everything: the records after a gap
// may be the last copy of something committed. But it can tell how long its log was, from any record after
// the first damaged one or, if there is none, from the epoch. So it backs, and counts for, a leader that
// has at least as much: that leader's history has everything the node ever acknowledged. From then on the
// log may be cut, because the node still demands that much (Meta.Had). Only if the log's length is unknown
// is its vote ignored, until a leader has given it a whole history.

// Torn is the end of a log that cannot be read as a whole.
type Torn struct {
	// Records are the disk's records from index From on, nil where damaged. There are none
	// if nothing after the first damaged one is readable.
	Records []protocols.Record
	From    uint64
	// After is the last transaction before them.
	After Zxid
	// Snapshot: the snapshot is damaged, and only other nodes can use the log.
	Snapshot bool
}

// Mend asks for the Count transactions just before a given one.
type Mend struct {
	Before Zxid
	Count  int
}

// Missing answers it with the transactions that are missing there, or with none if the sender
// does not have them all.
type Missing struct {
	Before       Zxid
	Transactions []protocols.Record
}

// gap returns the range of the first damaged records and the transaction that follows, or would if
// the log went on. before is 0 if unknown, and from is the end if no record is damaged.
func (n *Node) gap() (from, to int, before Zxid) {
	records := n.Torn.Records
	for from < len(records) && records[from] != nil {
		from++
	}
	for to = from; to < len(records) && records[to] == nil; {
		to++
	}
	last := n.Torn.After
	if from > 0 {
		last = zxidOfRecord(records[from-1])
	}
	switch {
	case n.Torn.Snapshot: // what is missing is no part of a log
	case to < len(records):
		before = zxidOfRecord(records[to])
	case last.Epoch() == n.AcceptedEpoch: // they are of no later one
		before = last + Zxid(to-from) + 1
	}
	return from, to, before
}

// askToMend asks all others to fill the first gap.
func (n *Node) askToMend(out *protocols.Effects) {
	if from, to, before := n.gap(); from != to && before != 0 {
		out.SendOthers(n.Self, n.Nodes, Mend{Before: before, Count: to - from})
	}
}

func (m Mend) arrive(n *Node, position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], Missing{Before: m.Before, Transactions: n.rightBefore(m.Before, m.Count)})
}

// rightBefore returns the count transactions just before next, or nil if the node is not
// sure it has them.
func (n *Node) rightBefore(next Zxid, count int) []protocols.Record {
	var log []protocols.Record
	for _, entry := range n.History.Entries {
		log = append(log, entry.Transaction)
	}
	log = append(log, n.Torn.Records...)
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

// askForRest requests the log's tail from a node whose log is damaged and went further than
// this one's in the same epoch; this node may then lead.
func (n *Node) askForRest(position int, had Vote, out *protocols.Effects) {
	last := n.History.Last()
	if had.PeerEpoch != n.CurrentEpoch || had.Zxid.Epoch() != n.CurrentEpoch || had.Zxid <= last {
		return
	}
	count := had.Zxid.Counter()
	if last.Epoch() == n.CurrentEpoch {
		count -= last.Counter()
	}
	out.Send(n.Nodes[position], Mend{Before: had.Zxid + 1, Count: int(count)})
}

// takeRest accepts the requested records as if the epoch's leader had sent them: each
// transaction must be the next one in this epoch.
func (n *Node) takeRest(records []protocols.Record, out *protocols.Effects) {
	taken := false
	for _, record := range records {
		transaction, ok := record.(Transaction)
		last := n.History.Last()
		nonce, _ := n.History.find(last)
		another := last.Epoch() == n.CurrentEpoch && transaction.Nonce != nonce
		if !ok || transaction.Zxid.Epoch() != n.CurrentEpoch || !transaction.Zxid.follows(last) || another {
			break
		}
		n.appendLog(&transaction, record)
		taken = true
	}
	if taken {
		n.elect(out)
	}
}

func (m Missing) arrive(n *Node, _ int, out *protocols.Effects) {
	if n.eligible() && n.Role == Looking && len(m.Transactions) > 0 {
		n.takeRest(m.Transactions, out)
		return
	}
	from, to, before := n.gap()
	if from == to || m.Before != before || len(m.Transactions) != to-from || n.Role != Looking {
		return
	}
	copy(n.Torn.Records[from:], m.Transactions)
	if slices.Contains(n.Torn.Records, nil) {
		n.askToMend(out)
		return
	}
	n.knit(out)
	n.elect(out)
}

// knit makes the records that were torn off part of the log again.
func (n *Node) knit(out *protocols.Effects) {
	records := n.Torn.Records
	n.letGo()
	for _, record := range records {
		if transaction := record.(Transaction); transaction.Zxid > n.History.Last() { // else the snapshot has it
			n.appendLog(&transaction, record)
		}
	}
	n.regain()
	n.writeMeta()
	n.identify()
	out.Note(protocols.Note{Kind: Mended, Slot: uint64(n.History.Last())})
}

// letGo cuts the torn part off the log on disk, since a leader has all of it that matters.
func (n *Node) letGo() {
	if n.Torn.Records == nil {
		return
	}
	n.writeMeta()
	n.cutDisk(n.Torn.From)
	if n.Torn.Snapshot {
		n.Stable.Queue(protocols.SaveSnapshot{Snapshot: n.Saved}) // one of nothing
	}
	n.Torn = Torn{}
	n.identify()
}

// unknown stands for a log end that cannot be determined.
const unknown Zxid = math.MaxUint64

// end returns the last transaction that a torn log can have had, or unknown.
func (n *Node) end() Zxid {
	records, last := n.Torn.Records, n.Torn.After
	whole := len(records)
	for whole > 0 && records[whole-1] == nil {
		whole--
	}
	if whole > 0 {
		last = zxidOfRecord(records[whole-1])
	}
	if whole < len(records) && last.Epoch() != n.AcceptedEpoch {
		return unknown // the last ones may be of a later epoch
	}
	return last + Zxid(len(records)-whole)
}

// regain records that the log again has everything it had.
func (n *Node) regain() {
	if n.Torn.Records == nil && n.Had <= n.History.Last() {
		n.Had = 0
	}
}
