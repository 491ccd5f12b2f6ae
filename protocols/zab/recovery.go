package zab

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Recovery must restore the promises and the history that the disk kept, and nothing else:
// anything not on disk was never promised. It delivers nothing beyond the snapshot, unless
// the log is sealed. The end of the log may be uncommitted, and only an established leader can tell.

// onRecovered initializes the node at startup. It loads the node's state from disk and begins an
// election, or halts if the disk is unusable.
func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	if why := n.loadDisk(disk, out); why != "" {
		n.halt(why, out)
		return
	}
	n.deliver(n.Seal.Zxid, out)
	n.startLooking("", out)
}

// loadDisk restores the node's metadata, snapshot and log from disk. It returns the reason why the
// disk is unusable, or "" on success.
func (n *Node) loadDisk(disk protocols.Disk, out *protocols.Effects) string {
	n.DiskSerial = DiskID(disk.Serial)
	if disk.MetaDamaged {
		// No other node knows which epochs this one accepted or how often it started.
		return disk.DescribeDamage()
	}
	if isForeign[Meta](disk.Meta) || isForeign[Snapshot](disk.Snapshot) || slices.ContainsFunc(disk.Log, isForeign[Transaction]) {
		return "the disk was written by another protocol"
	}
	meta, _ := disk.Meta.(Meta)
	n.AcceptedEpoch = meta.AcceptedEpoch
	n.CurrentEpoch = meta.CurrentEpoch
	n.Incarnation = meta.Incarnation
	n.LastZxidBeforeDamage = meta.LastZxidBeforeDamage
	n.SavedSnapshot, _ = disk.Snapshot.(Snapshot)
	n.Checkpoint = max(meta.Checkpoint, n.SavedSnapshot.Zxid)
	if disk.Salvaged {
		n.inferEpochs(disk.Log)
	}
	n.activateConfiguration(n.SavedSnapshot.Configuration, out)
	base := n.SavedSnapshot.Base
	records, keepFrom := n.readableRecords(disk)
	why := n.loadLog(max(disk.First, keepFrom, 1), records, out)
	if n.LastZxidBeforeDamage == 0 && n.DamagedTail.Records != nil {
		n.LastZxidBeforeDamage = n.damagedLogEnd()
	}
	n.clearDamageIfRepaired() // The node may have crashed after a repair, before it could update its metadata.
	if n.PendingConfig.Quorum > 0 && n.PendingConfig.Configuration.Version == meta.ConfigVersion {
		n.activateConfiguration(n.PendingConfig.Configuration, out)
	}
	n.recoverSeal(meta.Seal)
	n.Incarnation++
	n.assumeVotingDisks()
	if n.isMember(n.Position) && !n.isEligible() && n.DamagedTail.Records == nil {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk is not the one that had a vote: no vote until the others accept it"})
	}
	n.writeMeta()
	if n.SavedSnapshot.Base != base || keepFrom != 0 {
		n.Storage.Queue(protocols.SaveSnapshot{Snapshot: n.SavedSnapshot, Before: n.History.First})
	}
	n.SavedSnapshot.State = nil
	return why
}

// isForeign reports whether a record on disk has another type than T, which Zab stores in that place.
// A missing or unreadable record is not foreign.
func isForeign[T any](record protocols.Record) bool {
	_, ok := record.(T)
	return !ok && record != nil
}

// readableRecords returns the log records on disk that a restarting node can use: those after the
// saved snapshot and before the first damaged record. The rest of the log is set aside in
// n.DamagedTail for repair, because the node must not vote or lead with a hole in its log. Damage
// that the snapshot covers is ignored.
//
// keepFrom is normally 0. If a crash left records on disk that the snapshot has replaced, the
// caller must remove those before index keepFrom.
func (n *Node) readableRecords(disk protocols.Disk) (records []protocols.Record, keepFrom uint64) {
	if disk.SnapshotDamaged { // Without the snapshot, no record can be applied.
		n.DamagedTail = DamagedTail{Records: append([]protocols.Record{nil}, disk.Log...), From: disk.First, End: disk.NextIndex(), SnapshotDamaged: true}
		return nil, 0
	}
	records = disk.Log
	skip := 0
	afterGap := false
	for i, record := range records {
		transaction, _ := record.(Transaction)
		switch {
		case record == nil:
			afterGap = true
		case transaction.Zxid <= n.SavedSnapshot.Base || afterGap && transaction.Zxid <= n.SavedSnapshot.Zxid:
			if transaction.Zxid >= n.SavedSnapshot.Base {
				n.SavedSnapshot.Base = transaction.Zxid
				n.SavedSnapshot.BaseNonce = transaction.Nonce
			}
			skip = i + 1
			afterGap = false
		case afterGap && transaction.Zxid == n.SavedSnapshot.Zxid+1:
			n.SavedSnapshot.Base = n.SavedSnapshot.Zxid
			n.SavedSnapshot.BaseNonce = 0
			skip = i
			afterGap = false
		}
	}
	if skip > 0 {
		keepFrom = disk.First + uint64(skip)
		records = records[skip:]
	}
	hole := slices.Index(records, nil)
	if hole < 0 {
		return records, keepFrom
	}
	n.DamagedTail = DamagedTail{Records: records[hole:], After: n.SavedSnapshot.Base, End: disk.NextIndex()}
	if hole > 0 {
		n.DamagedTail.After = zxidOfRecord(records[hole-1])
	}
	if n.DamagedTail.After < n.SavedSnapshot.Zxid {
		n.SavedSnapshot.Base = n.SavedSnapshot.Zxid
		n.SavedSnapshot.BaseNonce = 0
		hole = 0
	}
	n.DamagedTail.From = max(disk.First, keepFrom) + uint64(hole)
	return records[:hole], keepFrom
}

// loadLog builds the log in memory from the given disk records, and restores the state machine from
// the saved snapshot. The parameter first is the index on disk of records[0]. loadLog returns the
// reason why the log is inconsistent, or "" on success.
func (n *Node) loadLog(first uint64, records []protocols.Record, out *protocols.Effects) string {
	h := &n.History
	h.First = first
	h.Base = n.SavedSnapshot.Base
	n.Storage.FirstIndex = first
	included := uint64(0)
	delivered := 0
	h.Entries = make([]Entry, 0, len(records))
	for _, record := range records {
		transaction := record.(Transaction)
		if !transaction.Zxid.Follows(h.Last()) {
			return "the log has a hole"
		}
		h.Entries = append(h.Entries, Entry{Zxid: transaction.Zxid, Transaction: record})
		if transaction.Zxid <= n.SavedSnapshot.Zxid {
			included++
			delivered += kv.SizeOf(transaction.Command)
		}
		n.trackConfiguration(transaction.Zxid, &transaction, out)
	}
	switch {
	case n.CurrentEpoch > n.AcceptedEpoch:
		return "the epochs on disk contradict one another"
	case h.Last().Epoch() > n.AcceptedEpoch:
		return "the log is ahead of the accepted epoch"
	case h.Last() < n.SavedSnapshot.Zxid:
		return "the log does not reach the snapshot"
	}
	n.restoreSnapshot(out)
	h.Applied += included
	h.SnapshotIndex += included
	h.DeliveredBytes = delivered
	n.Storage.SubmittedIndex = h.nextIndex() - 1
	n.Storage.DurableIndex = h.nextIndex() - 1
	return ""
}

// halt makes the node ignore all events until it is restarted. Staying silent is safe, whereas a
// wrong vote is not.
func (n *Node) halt(reason string, out *protocols.Effects) {
	n.Halted = true
	out.Note(protocols.Note{Kind: protocols.Halted, Text: reason})
}
