package refine

import (
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file holds the action Restart, and extends Zab.tla with damaged logs. A server whose log has
// unreadable records has the history before the first of them. It keeps the rest on disk until
// peers have supplied the missing records, or a leader's history replaces them. Until its log is as
// long as before or it has adopted an epoch, it does not lead, and it reports its former length.

// unknownZxid stands for the former end of a damaged log if that cannot be determined.
const unknownZxid zab.Zxid = math.MaxUint64

// Damage describes what a server has lost to disk damage.
type Damage struct {
	// LastZxid is the highest zxid that the log may have held before it was damaged, or 0 if the
	// log is intact.
	LastZxid zab.Zxid
	// MinWritten is the lowest value that the node's next metadata write may give as the former end
	// of the log. It is LastZxid until the writes that make up for the damage have been issued.
	MinWritten zab.Zxid
	// Tail holds the records on disk from the first unreadable one on. An unreadable record has the
	// zxid 0. Tail is nil once the node has decided to truncate these records.
	Tail []Txn
	// After is the zxid of the transaction before Tail.
	After zab.Zxid
	// SnapshotLost is true if the snapshot is unreadable. It then counts as the first record of
	// Tail, until a peer has sent its state.
	SnapshotLost bool
	// End is the index after the last record on disk.
	End uint64
	// Prefix is the last transaction of a peer's state that replaces the history before Tail. Its zxid is 0 if there is none.
	Prefix Txn
}

// onRestart performs the Zab.tla action Restart: it loads the modelled server's epochs and history
// from the node's disk.
func (x *stepChecker) onRestart(disk *protocols.Disk) {
	meta, _ := disk.Meta.(zab.Meta)
	x.Durable = Epochs{Accepted: meta.AcceptedEpoch, Current: meta.CurrentEpoch}
	x.Written, x.AcceptedEpoch, x.CurrentEpoch = x.Durable, meta.AcceptedEpoch, meta.CurrentEpoch
	x.Disk, x.First = zab.DiskID(disk.Serial), max(disk.First, 1)
	if disk.Meta != nil {
		x.reportAction(Restart, 0, 0)
	}
	snapshot, _ := disk.Snapshot.(zab.Snapshot)
	x.SnapshotZxid, x.SnapshotBase, x.LastCommitted = snapshot.Zxid, snapshot.Base, snapshot.Zxid
	x.Base, x.BaseNonce = snapshot.Base, snapshot.BaseNonce
	x.activateConfig(snapshot.Configuration)
	log := make([]Txn, len(disk.Log))
	for i, record := range disk.Log {
		log[i], _ = txnOf(record)
	}
	if disk.SnapshotDamaged {
		x.Damage = Damage{Tail: append([]Txn{{}}, log...), SnapshotLost: true}
	} else {
		x.loadHistory(x.skipCompacted(log))
	}
	d := &x.Damage
	if d.Tail != nil {
		d.End = disk.NextIndex()
	}
	switch d.LastZxid = meta.LastZxidBeforeDamage; {
	case d.Tail != nil && d.LastZxid == 0:
		d.LastZxid = d.formerEnd(x.CurrentEpoch, max(meta.Checkpoint, snapshot.Zxid))
	case d.Tail == nil && d.LastZxid <= x.lastZxid():
		d.LastZxid = 0 // The node crashed at the very end of a repair.
	}
	d.MinWritten = d.LastZxid
}

// skipCompacted returns the log on disk without the records that the snapshot replaces: those that
// a crash during compaction has left behind, and those up to any damage that the snapshot covers.
func (s *Server) skipCompacted(log []Txn) []Txn {
	skip, afterDamage := 0, false
	for i := range log {
		switch t := &log[i]; {
		case t.Zxid == 0:
			afterDamage = true
		case t.Zxid <= s.Base || afterDamage && t.Zxid <= s.SnapshotZxid:
			if t.Zxid >= s.Base {
				s.Base, s.BaseNonce = t.Zxid, t.Nonce
			}
			skip, afterDamage = i+1, false
		case afterDamage && t.Zxid == s.SnapshotZxid+1:
			s.Base, s.BaseNonce = s.SnapshotZxid, 0
			skip, afterDamage = i, false
		}
	}
	s.First += uint64(skip)
	return log[skip:]
}

// loadHistory makes the records of log before the first unreadable one the server's history, and
// sets the others aside.
func (s *Server) loadHistory(log []Txn) {
	s.History = log
	if gap := slices.IndexFunc(log, isUnreadable); gap >= 0 {
		s.History = log[:gap:gap]
		s.Damage = Damage{Tail: log[gap:], After: s.lastZxid()}
		if s.lastZxid() < s.SnapshotZxid {
			s.Base, s.BaseNonce, s.History = s.SnapshotZxid, 0, nil
		}
	}
	for i := range s.History {
		s.trackConfig(&s.History[i])
	}
}

// isUnreadable reports whether t stands for a damaged record.
func isUnreadable(t Txn) bool { return t.Zxid == 0 }

// zxidBefore returns the zxid of the transaction before d.Tail[index], which must be readable.
func (d *Damage) zxidBefore(index int) zab.Zxid {
	if index == 0 {
		return d.After
	}
	return d.Tail[index-1].Zxid
}

// formerEnd returns the highest zxid that the server may have acknowledged. It counts the unreadable records at the end
// of the log one by one. Those after the checkpoint belong to the epoch current.
func (d *Damage) formerEnd(current zab.Epoch, checkpoint zab.Zxid) zab.Zxid {
	readable := len(d.Tail)
	for readable > 0 && isUnreadable(d.Tail[readable-1]) {
		readable--
	}
	last := d.zxidBefore(readable)
	if readable == 0 && d.SnapshotLost {
		if checkpoint == 0 {
			return unknownZxid
		}
		last, readable = checkpoint, 1
	}
	if readable == len(d.Tail) || last.Epoch() >= current {
		return last + zab.Zxid(len(d.Tail)-readable)
	}
	for range d.Tail[readable:] {
		epoch := current
		if last < checkpoint {
			epoch = checkpoint.Epoch()
		}
		last = max(last, zab.Zxid(epoch)<<32) + 1
	}
	return max(last, checkpoint)
}

// discardDamagedTail records that the node must truncate its log on disk at the first unreadable
// record, if there is one.
func (s *Server) discardDamagedTail() {
	if d := &s.Damage; d.Tail != nil {
		s.PendingOps = append(s.PendingOps, LogOp{Kind: OpTruncate, From: s.nextIndex()})
		*d = Damage{LastZxid: d.LastZxid, MinWritten: d.MinWritten}
	}
}

// onRepairReply handles transactions that a peer has sent during an election. They replace the first
// unreadable records of a damaged log, or extend the intact log of a voter.
func (x *stepChecker) onRepairReply(m zab.RepairReply) {
	switch {
	case !x.Electing || x.Stalled:
	case x.Damage.Tail != nil:
		x.Damage.fillFirstGap(m, x.AcceptedEpoch, x.lastZxid())
	case x.Damage.LastZxid == 0 && x.isVoter():
		x.extendHistory(m.Transactions)
	}
}

// fillFirstGap replaces the last of the first unreadable records by the transactions in m, or all of them by the state
// that m completes, if those are known to be the missing ones. accepted is the server's acceptedEpoch, and last the
// end of its history.
func (d *Damage) fillFirstGap(m zab.RepairReply, accepted zab.Epoch, last zab.Zxid) {
	from := slices.IndexFunc(d.Tail, isUnreadable)
	if from < 0 {
		return
	}
	to := from
	for to < len(d.Tail) && isUnreadable(d.Tail[to]) {
		to++
	}
	var next zab.Zxid
	if to < len(d.Tail) {
		next = d.Tail[to].Zxid
	} else if before := d.zxidBefore(from); before.Epoch() == accepted && !d.SnapshotLost {
		next = before + zab.Zxid(to-from) + 1
	}
	unfilled := to - from - len(m.Transactions)
	if d.SnapshotLost {
		unfilled = 1
	}
	switch parts := m.Chunks; {
	case m.Before != next || next == 0 || unfilled < 0:
	case len(m.Transactions) > 0:
		filled := make([]Txn, len(m.Transactions))
		for i, record := range m.Transactions {
			filled[i], _ = txnOf(record)
		}
		d.Tail = slices.Concat(d.Tail[:from+unfilled], filled, d.Tail[to:])
	case len(parts) > 0 && parts[len(parts)-1].Position == parts[0].Total:
		d.replacePrefix(Txn{Zxid: m.Snap.Zxid, Nonce: m.Snap.Nonce}, to, next, last)
	}
}

// replacePrefix drops the records that a peer's state includes, if the log has had its last transaction t. The
// first gap ends before d.Tail[to], which has the zxid next. last is the end of the server's history.
func (d *Damage) replacePrefix(t Txn, to int, next, last zab.Zxid) {
	if t.Zxid < next && !isSuccessor(next, t.Zxid) {
		return
	}
	if t.Zxid >= next {
		at := slices.IndexFunc(d.Tail, func(later Txn) bool { return later.Zxid >= t.Zxid })
		if at < 0 || d.Tail[at].Zxid.Epoch() != t.Zxid.Epoch() {
			return
		}
		to = at + 1 - int(d.Tail[at].Zxid-t.Zxid)
	}
	d.Tail, d.After, d.SnapshotLost = d.Tail[to:], t.Zxid, false
	if t.Zxid > last {
		d.Prefix = t
	}
}

// extendHistory appends the records that continue the history in the server's currentEpoch. In
// Zab.tla, that is a late FollowerProcessPROPOSE whose acknowledgement is lost.
func (s *Server) extendHistory(records []protocols.Record) {
	for _, record := range records {
		t, ok := txnOf(record)
		last := s.lastZxid()
		if !ok || t.Zxid.Epoch() != s.CurrentEpoch || !isSuccessor(t.Zxid, last) || last.Epoch() == s.CurrentEpoch && t.Nonce != s.nonceAt(last) {
			return
		}
		s.appendTxn(t)
	}
}

// checkRepair checks a node's report that it has repaired its log. Peers must have supplied all
// unreadable records. The node must then rewrite the log from the first of them on.
func (x *stepChecker) checkRepair() {
	tail := x.Damage.Tail
	if tail == nil || slices.ContainsFunc(tail, isUnreadable) {
		x.deviate(Restart, func() i18n.Message { return i18n.New("refine.did.repair") }, i18n.New("refine.why.records-missing"))
		return
	}
	if d := &x.Damage; d.Prefix.Zxid != 0 {
		x.History, x.PendingConfig, x.First = nil, Txn{}, d.End
		x.Base, x.BaseNonce, x.LastCommitted = d.Prefix.Zxid, d.Prefix.Nonce, d.Prefix.Zxid
		x.PendingOps = append(x.PendingOps, LogOp{Kind: OpInstallSnapshot, Zxid: x.Base})
		x.repairedUpTo = x.Base
		*d = Damage{LastZxid: d.LastZxid, MinWritten: d.MinWritten}
	}
	x.discardDamagedTail()
	for _, t := range tail {
		if t.Zxid > x.lastZxid() { // Earlier ones are in the snapshot.
			x.appendTxn(t)
		}
	}
	if x.Damage.LastZxid <= x.lastZxid() {
		x.Damage.LastZxid = 0
		x.PendingOps = append(x.PendingOps, LogOp{Kind: OpEndRepair})
	}
}

// checkRepairReply checks the transactions that the node sends to a peer with a damaged log. They must
// be the last of the requested ones. A state that it sends instead must be committed.
func (x *stepChecker) checkRepairReply(to protocols.NodeID, m zab.RepairReply) {
	received, _ := x.event.(protocols.Received)
	request, _ := received.Message.(zab.RepairRequest)
	valid, next := m.Before == request.Before && len(m.Transactions) <= request.Count && m.Snap.Zxid <= x.LastCommitted, m.Before
	for _, record := range slices.Backward(m.Transactions) {
		t, _ := txnOf(record)
		successor := x.txnAfter(t.Zxid)
		valid = valid && isSuccessor(next, t.Zxid) && (t.Zxid < x.Base || successor == nil || successor.Zxid >= next)
		next = t.Zxid
	}
	if !valid {
		did := func() i18n.Message { return x.describeSend(to, "REPAIR(%v)", m.Before) }
		x.deviate(Restart, did, i18n.New("refine.why.wrong-repair", "Zxid", request.Before))
	}
}
