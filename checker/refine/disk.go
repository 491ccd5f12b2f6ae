package refine

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file checks a node's disk writes. A crash may keep any prefix of the writes, so each single
// write must leave a state with which a server of the specification could restart.

// endInitialHistory marks the end of Zab's synchronization phase for the given epoch: the
// transactions that the server has now are the epoch's initial history. Only after the node has
// written them to disk may it save the epoch as its currentEpoch.
func (x *stepChecker) endInitialHistory(epoch zab.Epoch) {
	x.PendingOps = append(x.PendingOps, LogOp{Kind: OpAdoptEpoch, Epoch: epoch})
	x.dropAdoptMarkers()
}

// dropAdoptMarkers tracks which epoch the node may write as its currentEpoch. Zab allows that write
// only once the history received from the epoch's leader is on disk. s.PendingOps queues the log
// changes that are not yet on disk, and an OpAdoptEpoch marker follows the last change of such a
// history. A marker at the front of the queue thus means that its history is on disk.
// dropAdoptMarkers removes those markers, and stores the epoch of the last one in s.AdoptableEpoch.
func (s *Server) dropAdoptMarkers() {
	for len(s.PendingOps) > 0 && s.PendingOps[0].Kind == OpAdoptEpoch {
		s.AdoptableEpoch = s.PendingOps[0].Epoch
		s.PendingOps = s.PendingOps[1:]
		s.SubmittedOps = max(0, s.SubmittedOps-1)
		for i := range s.Batches {
			s.Batches[i].Ops = max(0, s.Batches[i].Ops-1)
		}
	}
	if len(s.PendingOps) == 0 {
		s.PendingOps = nil
	}
	s.clearAdoptableEpoch()
}

// clearAdoptableEpoch resets s.AdoptableEpoch once that field is no longer needed, so that
// equivalent states compare equal in the model checker. The field holds the epoch that the Zab node
// is allowed to write to disk as its currentEpoch. It is reset after that write, unless the node's
// log is damaged.
func (s *Server) clearAdoptableEpoch() {
	if s.AdoptableEpoch <= s.Written.Current && !s.Damaged {
		s.AdoptableEpoch = 0
	}
}

// onPersisted records that the node's batches of disk writes with a sequence number of at most mark
// have become durable.
func (x *stepChecker) onPersisted(mark uint64) {
	for len(x.Batches) > 0 && x.Batches[0].Mark <= mark {
		done := x.Batches[0]
		x.Durable = done.Epochs
		x.PendingOps = x.PendingOps[done.Ops:]
		x.SubmittedOps -= done.Ops
		x.Batches = x.Batches[1:]
		for i := range x.Batches {
			x.Batches[i].Ops -= done.Ops
		}
	}
	if len(x.Batches) == 0 {
		x.Batches = nil
	}
	x.dropAdoptMarkers()
	if x.State == Leading {
		x.finishDiscovery()
	}
}

// checkPersist checks that the specification allows each write in a batch that the node sends to
// its disk, and records the batch as not yet durable.
func (x *stepChecker) checkPersist(e *protocols.Persist) {
	for _, write := range e.Writes {
		x.checkWrite(write)
		if !x.deviation.IsZero() {
			return
		}
	}
	x.Batches = append(x.Batches, Batch{Mark: e.Mark, Ops: x.SubmittedOps, Epochs: x.Written})
}

// checkWrite checks that one disk write is part of an action that Zab.tla currently enables.
func (x *stepChecker) checkWrite(write protocols.Write) {
	for x.SubmittedOps < len(x.PendingOps) && x.PendingOps[x.SubmittedOps].Kind == OpAdoptEpoch {
		x.AdoptableEpoch = x.PendingOps[x.SubmittedOps].Epoch
		x.SubmittedOps++
	}
	switch w := write.(type) {
	case protocols.SetMeta:
		x.checkSetMeta(w.Meta)
	case protocols.Append:
		x.checkAppend(w.Record)
	case protocols.Truncate:
		x.checkTruncate(w.From)
	case protocols.SaveSnapshot:
		x.checkSnapshot(w.Snapshot)
		x.checkCompaction(w.Before)
	}
}

// actionForRole chooses between two actions of Zab's TLA+ specification. It returns leaderAction if
// the server being checked is leading, and followerAction otherwise.
func (x *stepChecker) actionForRole(leaderAction, followerAction Action) Action {
	if x.State == Leading {
		return leaderAction
	}
	return followerAction
}

// checkSetMeta checks a write of acceptedEpoch and currentEpoch. Neither may decrease, and
// currentEpoch may be written only after that epoch's initial history.
func (x *stepChecker) checkSetMeta(record protocols.Record) {
	m, ok := record.(zab.Meta)
	did := func() i18n.Message {
		return i18n.New("refine.did.write-epochs", "Accepted", m.AcceptedEpoch, "Current", m.CurrentEpoch)
	}
	accepts := x.actionForRole(LeaderProcessCEPOCH, FollowerProcessNEWEPOCH)
	adopts := x.actionForRole(LeaderProcessACKEPOCH, FollowerProcessNEWLEADER)
	switch {
	case !ok:
		x.deviate(accepts, func() i18n.Message { return i18n.New("refine.did.write-invalid-meta") }, i18n.New("refine.why.no-epochs"))
	case m.AcceptedEpoch < x.Written.Accepted || m.CurrentEpoch < x.Written.Current:
		x.deviate(accepts, did, i18n.New("refine.why.epoch-decreases", "Accepted", x.Written.Accepted, "Current", x.Written.Current))
	case m.AcceptedEpoch > x.AcceptedEpoch:
		x.deviate(accepts, did, i18n.New("refine.why.epoch-too-high", "Epoch", x.AcceptedEpoch))
	case m.CurrentEpoch > x.Written.Current && m.CurrentEpoch != x.AdoptableEpoch:
		x.deviate(adopts, did, i18n.New("refine.why.history-not-written", "Epoch", m.CurrentEpoch))
	case x.Damaged && m.LastZxidBeforeDamage == 0 && !x.damageIsOnDisk() && !x.mayRepairLog() && (x.AdoptableEpoch == 0 || m.CurrentEpoch < x.AdoptableEpoch):
		x.deviate(adopts, did, i18n.New("refine.why.still-damaged"))
	}
	if m.AcceptedEpoch > x.Written.Accepted {
		x.AdoptableEpoch = 0 // After accepting a newer epoch, the node may not adopt an older one.
	}
	x.Damaged = x.Damaged && (m.LastZxidBeforeDamage != 0 || x.damageIsOnDisk())
	x.Written = Epochs{Accepted: m.AcceptedEpoch, Current: m.CurrentEpoch}
	x.clearAdoptableEpoch()
}

// nextOp returns the log change that the node must write to disk next in order to conform to Zab's
// TLA+ specification. It returns nil if the node has already issued all required writes.
func (x *stepChecker) nextOp() *LogOp {
	if x.SubmittedOps < len(x.PendingOps) {
		return &x.PendingOps[x.SubmittedOps]
	}
	return nil
}

// damageIsOnDisk reports whether a node that found unreadable records in its log has yet to
// truncate them, so that a restart would find them again. Call it only for a node with a damaged
// log.
func (x *stepChecker) damageIsOnDisk() bool {
	op := x.nextOp()
	return op != nil && op.Kind == OpTruncate
}

// checkAppend checks a record that a Zab node appends to its log. The record must be the
// transaction that Zab's TLA+ specification requires the node to write next, or one that repairs a
// damaged log.
func (x *stepChecker) checkAppend(record protocols.Record) {
	t, ok := txnOf(record)
	did := func() i18n.Message {
		if !ok {
			return i18n.New("refine.did.append-invalid")
		}
		return i18n.New("refine.did.append", "Zxid", t.Zxid)
	}
	if ok && x.mayRepairLog() && t.Zxid > x.lastZxid() {
		x.History = append(x.History, t)
		x.trackConfig(&x.History[len(x.History)-1])
		return
	}
	if op := x.nextOp(); !ok || op == nil || op.Kind != OpAppend || !op.Txn.equal(&t) {
		x.deviate(x.actionForRole(LeaderProcessRequest, FollowerProcessPROPOSE), did, describeExpectedOp(op))
		return
	}
	x.SubmittedOps++
}

// checkTruncate checks that a node may truncate its log on disk from the given index on. The
// truncation must match the oldest change that the specification has made to the node's history and
// that the node has not yet written.
func (x *stepChecker) checkTruncate(fromIndex uint64) {
	did := func() i18n.Message { return i18n.New("refine.did.truncate", "Index", fromIndex) }
	op := x.nextOp()
	switch {
	case op != nil && op.Kind == OpTruncate && op.From == fromIndex, op != nil && op.Kind == OpClearLog && fromIndex == x.First:
	default:
		x.deviate(x.actionForRole(LeaderProcessACKEPOCH, FollowerProcessNEWLEADER), did, describeExpectedOp(op))
		return
	}
	x.SubmittedOps++
	x.AdoptableEpoch = 0
}

// mayRepairLog reports whether the node is now allowed to repair its damaged log, by writing the
// lost transactions that peers sent it during the election. The TLA+ specification Zab.tla does not
// model disk damage, so these writes need an exception. On a slow disk, the writes may continue
// after the node has begun its handshake with a leader.
func (x *stepChecker) mayRepairLog() bool {
	return x.Damaged && (x.State == Looking || x.State == Following && x.Follower.Stage <= ReceivedNEWEPOCH)
}

// checkSnapshot checks a snapshot that the node saves to disk. It must be the one received from the
// leader, or cover only committed transactions. Saving it does not change the server's history in
// Zab.tla.
func (x *stepChecker) checkSnapshot(record protocols.Record) {
	s, ok := record.(zab.Snapshot)
	did := func() i18n.Message { return i18n.New("refine.did.save-snapshot", "Zxid", s.Zxid) }
	action := x.actionForRole(LeaderProcessACK, FollowerProcessCOMMIT)
	switch op := x.nextOp(); {
	case ok && op != nil && op.Kind == OpInstallSnapshot && op.Zxid == s.Zxid:
		x.SubmittedOps++
		x.AdoptableEpoch = 0
	case !ok || s.Base > s.Zxid:
		x.deviate(action, did, i18n.New("refine.why.invalid-snapshot"))
	case s.Zxid == x.SnapshotZxid:
	case s.Zxid > x.LastCommitted:
		x.deviate(action, did, i18n.New("refine.why.last-committed", "Zxid", x.LastCommitted))
	}
	x.SnapshotZxid, x.SnapshotBase = s.Zxid, s.Base
}

// checkCompaction checks a node's deletion of the log records below the given index: its saved
// snapshot must cover them all. It then removes those records from the model of the node's history.
func (x *stepChecker) checkCompaction(beforeIndex uint64) {
	for _, op := range x.PendingOps[x.SubmittedOps:] {
		if op.Kind == OpInstallSnapshot { // The history in memory has already replaced the log on disk.
			x.First = max(x.First, beforeIndex)
			return
		}
	}
	if beforeIndex <= x.First {
		return
	}
	count := beforeIndex - x.First
	if count > uint64(len(x.History)) || x.History[count-1].Zxid > x.SnapshotBase {
		did := func() i18n.Message { return i18n.New("refine.did.compact", "Index", beforeIndex) }
		x.deviate(x.actionForRole(LeaderProcessACK, FollowerProcessCOMMIT), did, i18n.New("refine.why.snapshot-too-short", "Zxid", x.SnapshotBase))
		return
	}
	x.Base = x.History[count-1].Zxid
	x.History = append([]Txn(nil), x.History[count:]...)
	x.First = beforeIndex
}

// onRestart performs the Zab.tla action Restart: it loads the modelled server's epochs and history
// from the node's disk.
func (x *stepChecker) onRestart(disk *protocols.Disk) {
	meta, _ := disk.Meta.(zab.Meta)
	x.Durable = Epochs{Accepted: meta.AcceptedEpoch, Current: meta.CurrentEpoch}
	x.Written, x.AcceptedEpoch, x.Damaged = x.Durable, meta.AcceptedEpoch, meta.LastZxidBeforeDamage != 0
	x.Disk, x.First = zab.DiskID(disk.Serial), max(disk.First, 1)
	if disk.Meta != nil {
		x.reportAction(Restart, 0, x.lastZxid())
	}
	if disk.SnapshotDamaged {
		x.Damaged = true
		x.PendingOps = []LogOp{{Kind: OpTruncate, From: disk.First}}
		return
	}
	if snapshot, ok := disk.Snapshot.(zab.Snapshot); ok {
		x.SnapshotZxid, x.SnapshotBase = snapshot.Zxid, snapshot.Base
	}
	x.Base, x.LastCommitted = x.SnapshotBase, x.SnapshotZxid
	x.loadHistory(disk)
}

// loadHistory initializes a node's transaction history, as the specification Zab.tla sees it, from
// the node's disk. It takes the log records that follow the snapshot, up to the first unreadable
// one. It skips older records, which a crash during compaction can leave behind.
func (x *stepChecker) loadHistory(disk *protocols.Disk) {
	skip, afterDamage := 0, false
	for i, record := range disk.Log {
		t, ok := txnOf(record)
		switch {
		case !ok:
			afterDamage = true
		case t.Zxid <= x.Base || afterDamage && t.Zxid <= x.SnapshotZxid:
			x.Base = max(x.Base, t.Zxid)
			skip, afterDamage = i+1, false
		case afterDamage && t.Zxid == x.SnapshotZxid+1:
			x.Base = x.SnapshotZxid
			skip, afterDamage = i, false
		}
	}
	x.First += uint64(skip)
	for _, record := range disk.Log[skip:] {
		t, ok := txnOf(record)
		if !ok {
			x.Damaged = true
			break
		}
		x.History = append(x.History, t)
	}
	if x.Damaged && skip+len(x.History) < len(disk.Log) {
		if x.lastZxid() < x.SnapshotZxid {
			x.Base, x.History = x.SnapshotZxid, nil
		}
		x.PendingOps = []LogOp{{Kind: OpTruncate, From: x.nextIndex()}}
	}
	for i := range x.History {
		x.trackConfig(&x.History[i])
	}
}
