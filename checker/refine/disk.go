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
	x.dropMarkers()
}

// dropMarkers removes the markers at the front of s.PendingOps, where all earlier changes of the log
// are durable. A server that is still synchronizing in a marker's epoch thereby adopts that epoch,
// whose history also makes up for any earlier damage.
func (s *Server) dropMarkers() {
	for len(s.PendingOps) > 0 && s.PendingOps[0].isMarker() {
		marker := s.PendingOps[0]
		if s.SubmittedOps == 0 {
			s.passMarker(&marker)
		}
		s.PendingOps = s.PendingOps[1:]
		s.SubmittedOps = max(0, s.SubmittedOps-1)
		for i := range s.Batches {
			s.Batches[i].Ops = max(0, s.Batches[i].Ops-1)
		}
	}
	if len(s.PendingOps) == 0 {
		s.PendingOps = nil
	}
	var epoch zab.Epoch
	switch {
	case s.Follower.Stage == ReceivedNEWLEADER:
		epoch = s.Follower.Epoch
	case s.Leader.EpochAccepted && !s.Leader.Established:
		epoch = s.Leader.Epoch
	}
	if epoch != 0 && !s.isWritingHistory(epoch) {
		s.CurrentEpoch, s.Damage = epoch, Damage{}
	}
	s.clearAdoptableEpoch()
}

// passMarker records that the node has issued all writes before the marker. Writes are durable in
// order, so it may now write the metadata that depends on them.
func (s *Server) passMarker(marker *LogOp) {
	s.Damage.MinWritten = 0
	if marker.Kind == OpAdoptEpoch {
		s.AdoptableEpoch = marker.Epoch
	}
}

// clearAdoptableEpoch resets s.AdoptableEpoch once the node has written that epoch, so that
// equivalent states compare equal in the model checker.
func (s *Server) clearAdoptableEpoch() {
	if s.AdoptableEpoch <= s.Written.Current {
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
	x.dropMarkers()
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
	x.onEpochsWritten()
}

// checkWrite checks that one disk write is part of an action that Zab.tla currently enables.
func (x *stepChecker) checkWrite(write protocols.Write) {
	for x.SubmittedOps < len(x.PendingOps) && x.PendingOps[x.SubmittedOps].isMarker() {
		x.passMarker(&x.PendingOps[x.SubmittedOps])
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
		x.checkSnapshot(w.Snapshot, w.Redundant)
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
	case m.AcceptedEpoch > max(x.AcceptedEpoch, x.ChoosableEpoch):
		x.deviate(accepts, did, i18n.New("refine.why.epoch-too-high", "Epoch", max(x.AcceptedEpoch, x.ChoosableEpoch)))
	case m.CurrentEpoch > x.Written.Current && m.CurrentEpoch != x.AdoptableEpoch:
		x.deviate(adopts, did, i18n.New("refine.why.history-not-written", "Epoch", m.CurrentEpoch))
	case m.ConfigVersion > x.ActiveConfig.Zxid:
		did = func() i18n.Message { return i18n.New("refine.did.write-config", "Zxid", m.ConfigVersion) }
		x.deviate(x.actionForRole(LeaderProcessACK, FollowerProcessCOMMIT), did, i18n.New("refine.why.config-not-committed"))
	case m.LastZxidBeforeDamage < x.Damage.MinWritten:
		x.deviate(adopts, did, i18n.New("refine.why.still-damaged", "Zxid", x.Damage.MinWritten))
	}
	if m.AcceptedEpoch > x.Written.Accepted {
		x.AdoptableEpoch = 0 // After accepting a newer epoch, the node may not adopt an older one.
	}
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

// checkAppend checks a record that a Zab node appends to its log. The record must be the
// transaction that Zab's TLA+ specification requires the node to write next.
func (x *stepChecker) checkAppend(record protocols.Record) {
	t, ok := txnOf(record)
	did := func() i18n.Message {
		if !ok {
			return i18n.New("refine.did.append-invalid")
		}
		return i18n.New("refine.did.append", "Zxid", t.Zxid)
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

// checkSnapshot checks a snapshot that the node saves to disk. It must be the one received from the
// leader, or cover only committed transactions. Saving it does not change the server's history in
// Zab.tla. isRedundant is true if a crash may lose the snapshot but keep later writes, which must
// not happen to the leader's snapshot.
func (x *stepChecker) checkSnapshot(record protocols.Record, isRedundant bool) {
	s, ok := record.(zab.Snapshot)
	did := func() i18n.Message { return i18n.New("refine.did.save-snapshot", "Zxid", s.Zxid) }
	action := x.actionForRole(LeaderProcessACK, FollowerProcessCOMMIT)
	switch op := x.nextOp(); {
	case ok && !isRedundant && op != nil && op.Kind == OpInstallSnapshot && op.Zxid == s.Zxid:
		x.SubmittedOps++
		x.AdoptableEpoch = 0
	case !ok || s.Base > s.Zxid:
		x.deviate(action, did, i18n.New("refine.why.invalid-snapshot"))
	case s.Zxid == x.SnapshotZxid || x.unwrittenSnapshot() >= 0:
	case s.Zxid > x.LastCommitted:
		x.deviate(action, did, i18n.New("refine.why.last-committed", "Zxid", x.LastCommitted))
	default:
		x.checkSnapshotConfig(s.Configuration, s.Zxid, action, did)
	}
	x.SnapshotZxid, x.SnapshotBase = s.Zxid, s.Base
}

// unwrittenSnapshot returns the index in x.PendingOps of a leader's snapshot that has replaced the
// history in memory but that the node has yet to write, or -1. The writes before it concern the old
// history.
func (x *stepChecker) unwrittenSnapshot() int {
	for i := x.SubmittedOps; i < len(x.PendingOps); i++ {
		if x.PendingOps[i].Kind == OpInstallSnapshot {
			return i
		}
	}
	return -1
}

// checkCompaction checks a node's deletion of the log records below the given index: its saved
// snapshot must cover them all. It then removes those records from the model of the node's history.
func (x *stepChecker) checkCompaction(beforeIndex uint64) {
	if beforeIndex <= x.First {
		return
	}
	count := beforeIndex - x.First
	if at := x.unwrittenSnapshot(); at >= 0 { // The new history will begin where the old log does.
		for i := at; i < len(x.PendingOps); i++ {
			if op := &x.PendingOps[i]; op.Kind == OpTruncate {
				op.From += count
			}
		}
		x.First = beforeIndex
		return
	}
	if count > uint64(len(x.History)) || x.History[count-1].Zxid > x.SnapshotBase {
		did := func() i18n.Message { return i18n.New("refine.did.compact", "Index", beforeIndex) }
		x.deviate(x.actionForRole(LeaderProcessACK, FollowerProcessCOMMIT), did, i18n.New("refine.why.snapshot-too-short", "Zxid", x.SnapshotBase))
		return
	}
	x.Base, x.BaseNonce = x.History[count-1].Zxid, x.History[count-1].Nonce
	x.History = x.History[count:]
	x.First = beforeIndex
}
