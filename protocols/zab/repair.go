package zab

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/kv"
)

// A damaged record must not cause the loss of other records: if two of three nodes have each lost a
// different one, every committed transaction still exists (Alagappan et al., "Protocol-aware
// recovery for consensus-based storage", FAST 2018). A zxid identifies a transaction and the log
// before it. So any node that has the transaction after a gap, or the transaction numbered just
// before that, has exactly the missing ones. What precedes the first transaction of an epoch is that
// epoch's initial history. It is committed, so any node that has adopted that epoch or a later one has
// it, and no orphan beside it. A node sends what it has in memory, the last transactions first.
// The earlier ones it has delivered, so it sends its state instead, which replaces the damaged log up to there.
//
// Until its gaps are filled the node cannot lead, and its disk keeps everything, because the
// records after a gap may be the last copy of a committed transaction. But the node can tell how far
// its log has reached, from the last readable record or from the metadata. So it supports, and counts
// for, a leader whose history is at least that long, and therefore has everything the node ever
// acknowledged. From then on the log may be truncated, because the node still demands that length
// (Meta.LastZxidBeforeDamage).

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
	// End is the index after the last record on disk.
	End uint64
	// SnapshotDamaged is true if the snapshot on disk is damaged. Until a peer has sent one, Records begins with
	// a nil that stands for any number of transactions.
	SnapshotDamaged bool
	// Snapshot is a peer's state, which will replace the log before Records. Its Zxid is 0 if there is none.
	Snapshot Snapshot
	// Sources holds the peers that have been asked.
	Sources map[protocols.NodeID]RepairSource
}

// RepairSource is a peer that has been asked for the missing transactions.
type RepairSource struct {
	// WaitTicks is the number of ticks of silence after which the request is repeated. It is 0 once the peer has replied.
	// The reply may be long, and further copies would keep the peer's votes waiting in the link.
	WaitTicks uint64
	// Zxid is the last transaction of the snapshot that the peer is sending.
	Zxid Zxid
	// Parts collects that snapshot.
	Parts kv.Assembly
}

// RepairOffer is the state that a looking node is sending to peers with damaged logs.
type RepairOffer struct {
	// Snap describes the state.
	Snap Snap
	// Chunks holds it, or is nil if no peer has needed it.
	Chunks []kv.Chunk `cost:"data"`
}

// maxRepairBytes is the size at which a RepairReply takes no more transactions or parts.
const maxRepairBytes = 1 << 20

// RepairRequest asks a peer for consecutive transactions that are missing from the sender's log.
type RepairRequest struct {
	// Before is the zxid of the first transaction after the gap in the sender's log.
	Before Zxid
	// Count is the number of missing transactions.
	Count int
	// Zxid is that of the receiver's snapshot of which the sender has some parts, or 0.
	Zxid Zxid
	// Received is the number of those parts.
	Received uint32
}

// RepairReply answers a RepairRequest, in which a node asks a peer for transactions that are
// missing from its damaged log.
type RepairReply struct {
	// Before is copied from the request. It is the zxid that directly follows the missing
	// transactions.
	Before Zxid
	// Transactions holds the last of the requested transactions, or none.
	Transactions []protocols.Record
	// Snap describes the sender's state, if that includes them all and the sender has none in memory.
	Snap Snap
	// Chunks holds the next parts of that state.
	Chunks []kv.Chunk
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
	case to < len(records):
		next = zxidOfRecord(records[to])
	case last.Epoch() == n.AcceptedEpoch && !n.DamagedTail.lacksSnapshot(): // The damaged records cannot belong to a later epoch.
		next = last + Zxid(to-from) + 1
	}
	return from, to, next
}

// lacksSnapshot reports whether the first gap reaches back to the beginning of the history.
func (d *DamagedTail) lacksSnapshot() bool {
	return d.SnapshotDamaged && d.Snapshot.Zxid == 0 && len(d.Records) > 0 && d.Records[0] == nil
}

// requestRepair asks the other nodes for copies of the first group of consecutive damaged records
// in this node's log. It does nothing if it cannot tell which transactions those records held.
func (n *Node) requestRepair(out *protocols.Effects) {
	d := &n.DamagedTail
	from, to, before := n.firstGap()
	if from == to || before == 0 {
		return
	}
	count := to - from
	if d.lacksSnapshot() {
		count = math.MaxInt32
	}
	if d.Sources == nil {
		d.Sources = map[protocols.NodeID]RepairSource{}
	}
	for _, id := range n.Nodes {
		if source := d.Sources[id]; id != n.Self && source.WaitTicks == 0 {
			source.WaitTicks = n.Options.SyncLimit
			d.Sources[id] = source
			out.Send(id, RepairRequest{Before: before, Count: count, Zxid: source.Zxid, Received: source.Parts.Next() - 1})
		}
	}
}

// awaitRepair sets for how many more ticks of silence the node waits for the reply of a peer, if it has asked that peer.
func (d *DamagedTail) awaitRepair(peer protocols.NodeID, ticks uint64) {
	if source := d.Sources[peer]; source.WaitTicks > 0 {
		source.WaitTicks = ticks
		d.Sources[peer] = source
	}
}

// repairOnTick repeats the requests that have been answered in vain, or not at all.
func (n *Node) repairOnTick(out *protocols.Effects) {
	d := &n.DamagedTail
	for _, id := range n.Nodes {
		d.awaitRepair(id, d.Sources[id].WaitTicks-1)
	}
	n.requestRepair(out)
}

// handle answers a peer that is repairing its damaged log. The state is offered only in an election that does not
// end, because a leader would send it anyway.
func (m RepairRequest) handle(n *Node, position int, out *protocols.Effects) {
	reply := RepairReply{Before: m.Before}
	records, isDelivered := n.recordsBefore(m.Before)
	count := 0
	for bytes := 0; count < min(m.Count, len(records)) && records[len(records)-1-count] != nil && bytes < maxRepairBytes; {
		count++
		bytes += catchup.SizeOf(records[len(records)-count])
	}
	if count > 0 {
		reply.Transactions = records[len(records)-count:]
	} else if isDelivered && n.Election.TimedOut {
		reply.Snap, reply.Chunks = n.nextRepairParts(m)
	}
	out.Send(n.Nodes[position], reply)
}

// recordsBefore returns the records in memory that directly precede the transaction next, with nil for each damaged one.
// isDelivered is true if there are none because this node's state includes all that may precede it.
func (n *Node) recordsBefore(next Zxid) (records []protocols.Record, isDelivered bool) {
	h, d := &n.History, &n.DamagedTail
	if d.Snapshot.Zxid == 0 { // Otherwise the tail does not continue the entries.
		records = slices.Collect(h.transactionsBetween(0, h.Last()))
	}
	records = append(records, d.Records...)
	end := slices.IndexFunc(records, func(record protocols.Record) bool { return zxidOfRecord(record) == next })
	isFirst := end == 0 && len(h.Entries) > 0 && h.Entries[0].Zxid == next
	if end < 0 && next.Counter() > 1 {
		end = 1 + slices.IndexFunc(records, func(record protocols.Record) bool { return zxidOfRecord(record) == next-1 })
	} else if end < 0 && n.CurrentEpoch >= next.Epoch() && n.isLogIntact() {
		end = h.countUpTo(next)
		isFirst = end == 0
	}
	return records[:max(end, 0)], isFirst || next <= h.Base+1
}

// nextRepairParts returns the parts of this node's state that the sender of m needs next.
func (n *Node) nextRepairParts(m RepairRequest) (snap Snap, parts []kv.Chunk) {
	offer := &n.Election.RepairOffer
	if offer.Chunks == nil || offer.Snap.Zxid != n.History.Committed() {
		s := n.takeSnapshot()
		nonce, _ := n.History.findNonce(s.Zxid)
		*offer = RepairOffer{Snap{Zxid: s.Zxid, Nonce: nonce, Configuration: s.Configuration}, n.Sessions.Split(s.State, n.Options.SnapChunk)}
	}
	next := 0
	if m.Zxid == offer.Snap.Zxid && uint64(m.Received) < uint64(len(offer.Chunks)) {
		next = int(m.Received)
	}
	for bytes := 0; next < len(offer.Chunks) && bytes < maxRepairBytes; next++ {
		part := offer.Chunks[next].Built()
		parts = append(parts, part)
		bytes += part.EncodedSize()
	}
	return offer.Snap, parts
}

// zxidOfRecord returns a record's zxid, or 0 if the record is unreadable.
func zxidOfRecord(record protocols.Record) Zxid {
	transaction, _ := record.(Transaction)
	return transaction.Zxid
}

// handle fills the first gap in the log, or a part of it, with what a peer has sent.
func (m RepairReply) handle(n *Node, position int, out *protocols.Effects) {
	d := &n.DamagedTail
	d.awaitRepair(n.Nodes[position], 0)
	from, to, before := n.firstGap()
	if from == to || before == 0 || m.Before != before || n.Role != Looking {
		return
	}
	if !n.fillGap(from, to, &m) && !n.collectRepairParts(n.Nodes[position], &m) {
		return
	}
	if slices.Contains(d.Records, nil) {
		n.requestRepair(out)
		return
	}
	n.restoreRepairedTail(out)
	n.startElectionRound(out)
}

// fillGap puts the transactions of m at the end of the gap n.DamagedTail.Records[from:to], and reports whether they fit there.
func (n *Node) fillGap(from, to int, m *RepairReply) bool {
	d := &n.DamagedTail
	rest := to - from - len(m.Transactions)
	if d.lacksSnapshot() {
		rest = 1
	}
	if len(m.Transactions) == 0 || rest < 0 || !n.leadsUpTo(m.Transactions, m.Before) {
		return false
	}
	repaired := slices.Concat(d.Records[:from+rest], m.Transactions, d.Records[to:])
	if !n.continuesLog(repaired) {
		return false
	}
	d.Records = repaired
	return true
}

// collectRepairParts keeps the parts of a peer's state in m. After the last, that state replaces the
// records that it includes. The result is false if m is of no use.
func (n *Node) collectRepairParts(peer protocols.NodeID, m *RepairReply) bool {
	d := &n.DamagedTail
	source, wasAsked := d.Sources[peer]
	included, isPrefix := d.countIncluded(m)
	if len(m.Chunks) == 0 || !wasAsked || !isPrefix || !m.Snap.Configuration.isWellFormed() {
		return false
	}
	if source.Zxid != m.Snap.Zxid {
		source = RepairSource{Zxid: m.Snap.Zxid}
	}
	delete(d.Sources, peer) // After an error, the transfer begins anew.
	isComplete, err := false, error(nil)
	for _, chunk := range m.Chunks {
		if isComplete, err = source.Parts.Add(chunk); err != nil {
			return false
		}
	}
	if !isComplete {
		d.Sources[peer] = source
		return true
	}
	state, err := n.Sessions.Join(source.Parts)
	if err != nil {
		return false
	}
	d.Records, d.After = d.Records[included:], m.Snap.Zxid
	if m.Snap.Zxid > n.History.Last() {
		d.Snapshot = Snapshot{Zxid: m.Snap.Zxid, Base: m.Snap.Zxid, BaseNonce: m.Snap.Nonce, Configuration: m.Snap.Configuration, State: state}
	}
	return true
}

// countIncluded returns how many of d.Records the state in m includes. isPrefix is false unless that state is
// known to be a prefix of this log that covers the first gap. The zxids of an epoch have no gaps, so a log that
// has a later transaction of the state's epoch has had its last one too.
func (d *DamagedTail) countIncluded(m *RepairReply) (count int, isPrefix bool) {
	last := m.Snap.Zxid
	at := slices.IndexFunc(d.Records, func(record protocols.Record) bool { return zxidOfRecord(record) >= max(last, m.Before) })
	if at < 0 { // Only a gap at the end of the log is left.
		return len(d.Records), last+1 == m.Before
	}
	next := d.Records[at].(Transaction)
	if last.Epoch() != next.Zxid.Epoch() {
		return at, next.Zxid == m.Before && m.Before.Follows(last)
	}
	isSameEpoch := next.Nonce == m.Snap.Nonce || m.Snap.Nonce == 0
	return at + 1 - int(next.Zxid-last), isSameEpoch && last+1 >= m.Before
}

// restoreRepairedTail runs when peers have supplied copies of all damaged log records. It rewrites
// the log from the first damaged record on.
func (n *Node) restoreRepairedTail(out *protocols.Effects) {
	d := n.DamagedTail
	// The repair is reported first, because it explains any change of members that the records cause.
	last := max(n.History.Last(), d.After)
	if len(d.Records) > 0 {
		last = max(last, zxidOfRecord(d.Records[len(d.Records)-1]))
	}
	out.Note(protocols.Note{Kind: LogRepaired, Slot: uint64(last)})
	if d.Snapshot.Zxid == 0 {
		n.discardDamagedTail()
	} else {
		// The old log goes with this write, not before it: a crash during a long write must not lose the last copy of a record.
		n.DamagedTail = DamagedTail{}
		n.Storage.LogWrite = n.saveSnapshot(d.Snapshot, d.End, false)
		n.Storage.FirstIndex = d.End
		n.adoptSnapshot(d.Snapshot, out)
	}
	for _, record := range d.Records {
		if transaction := record.(Transaction); transaction.Zxid > n.History.Last() { // Earlier ones are in the snapshot.
			n.appendLog(&transaction, record, out)
		}
	}
	n.clearDamageIfRepaired()
	n.writeMeta()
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

// unknownZxid stands for the end of a damaged log whose former length cannot be determined. Its node supports only
// a leader with a later currentEpoch.
const unknownZxid Zxid = math.MaxUint64

// damagedLogEnd returns the highest zxid that the node may have acknowledged before its log was damaged, or unknownZxid.
// A higher bound would be safe too, but perhaps no history would ever reach it. Whatever the node has logged since it
// accepted an epoch after currentEpoch does not count, because it has acknowledged none of that.
func (n *Node) damagedLogEnd() Zxid {
	d := &n.DamagedTail
	readable := len(d.Records)
	for readable > 0 && d.Records[readable-1] == nil {
		readable--
	}
	last, lost := d.After, Zxid(len(d.Records)-readable)
	switch {
	case readable > 0:
		last = zxidOfRecord(d.Records[readable-1])
	case d.SnapshotDamaged:
		if n.Checkpoint == 0 { // Folders of format 7 have none.
			return unknownZxid
		}
		last, lost = n.Checkpoint, lost-1
	}
	if lost == 0 || last.Epoch() >= n.CurrentEpoch {
		return last + lost
	}
	if last < n.Checkpoint { // The first of the lost records lead up to it.
		lost -= min(lost, n.Checkpoint-max(last, makeZxid(n.Checkpoint.Epoch(), 0)))
		last = n.Checkpoint
	}
	if lost > 0 {
		last = max(last, makeZxid(n.CurrentEpoch, 0))
	}
	return last + lost
}

// clearDamageIfRepaired ends the repair of a log that was found damaged on disk. It does so only
// once no damaged records remain and the log again reaches the last zxid that it had before the
// damage.
func (n *Node) clearDamageIfRepaired() {
	if n.DamagedTail.Records == nil && n.LastZxidBeforeDamage <= n.History.Last() {
		n.LastZxidBeforeDamage = 0
	}
}
