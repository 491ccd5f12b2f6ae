package zab

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Recovery must restore the promises and the history that the disk kept, and nothing else:
// anything not on disk was never promised. It delivers nothing beyond the snapshot. The end
// of the log may be uncommitted, and only an established leader can tell.

// onRecovered begins a life.
func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	if why := n.load(disk, out); why != "" {
		n.halt(why, out)
		return
	}
	n.look("", out)
}

// load takes over what the disk kept. It returns what is wrong with it, or "".
func (n *Node) load(disk protocols.Disk, out *protocols.Effects) string {
	n.Serial = Disk(disk.Serial)
	if disk.MetaDamaged {
		// Nobody can tell it which epochs it accepted or how often it booted.
		return disk.DescribeDamage()
	}
	meta, ok := disk.Meta.(Meta)
	if !ok && disk.Meta != nil {
		return "the metadata is not Zab's"
	}
	n.AcceptedEpoch, n.CurrentEpoch = meta.AcceptedEpoch, meta.CurrentEpoch
	n.Life, n.Had = meta.Life, meta.Had
	if n.Saved, ok = disk.Snapshot.(Snapshot); !ok && disk.Snapshot != nil {
		return "the snapshot is not Zab's"
	}
	n.activate(n.Saved.Configuration, out)
	base := n.Saved.Base
	records, cutHead, ok := n.readable(disk)
	if !ok {
		return "a record of the log is not Zab's"
	}
	why := n.loadLog(max(disk.First, cutHead, 1), records, out)
	if n.Had == 0 && n.Torn.Records != nil {
		n.Had = n.end()
	}
	n.regain() // if it crashed before it could say so
	if n.Pending.Quorum > 0 && n.Pending.Configuration.Version == meta.Configured {
		n.activate(n.Pending.Configuration, out)
	}
	n.Life++
	n.presume()
	if n.member(n.Position) && !n.eligible() && n.Torn.Records == nil {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk is not the one that had a vote: no vote until the others accept it"})
	}
	n.writeMeta()
	if n.Saved.Base != base || cutHead != 0 {
		n.Stable.Queue(protocols.SaveSnapshot{Snapshot: n.Saved, Before: n.History.First})
	}
	n.Saved.State = nil
	return why
}

// readable returns the records that continue from the snapshot's base. Earlier records must
// be cut from the disk (before cutHead): a crash between writing a snapshot and the cut
// left them there. Everything from a damaged record on becomes Torn, unless the snapshot
// covers the damaged records: going on with a hole would mean voting, and perhaps leading,
// without acknowledged transactions.
func (n *Node) readable(disk protocols.Disk) (records []protocols.Record, cutHead uint64, ok bool) {
	if disk.SnapshotDamaged { // the log does not begin anywhere
		n.Torn = Torn{Records: append([]protocols.Record{nil}, disk.Log...), From: disk.First, Snapshot: true}
		return nil, 0, true
	}
	records = disk.Log
	skip, holed := 0, false
	for i, record := range records {
		switch transaction, ours := record.(Transaction); {
		case record == nil:
			holed = true
		case !ours:
			return nil, 0, false
		case transaction.Zxid <= n.Saved.Base || holed && transaction.Zxid <= n.Saved.Zxid:
			if transaction.Zxid >= n.Saved.Base {
				n.Saved.Base, n.Saved.BaseNonce = transaction.Zxid, transaction.Nonce
			}
			skip, holed = i+1, false
		case holed && transaction.Zxid == n.Saved.Zxid+1:
			n.Saved.Base, n.Saved.BaseNonce = n.Saved.Zxid, 0
			skip, holed = i, false
		}
	}
	if skip > 0 {
		cutHead = disk.First + uint64(skip)
		records = records[skip:]
	}
	hole := slices.Index(records, nil)
	if hole < 0 {
		return records, cutHead, true
	}
	n.Torn = Torn{Records: records[hole:], After: n.Saved.Base}
	if hole > 0 {
		n.Torn.After = zxidOfRecord(records[hole-1])
	}
	if n.Torn.After < n.Saved.Zxid {
		n.Saved.Base, n.Saved.BaseNonce, hole = n.Saved.Zxid, 0, 0
	}
	n.Torn.From = max(disk.First, cutHead) + uint64(hole)
	return records[:hole], cutHead, true
}

// loadLog takes over the records of the log, and restores the snapshot's state.
func (n *Node) loadLog(first uint64, records []protocols.Record, out *protocols.Effects) string {
	h := &n.History
	h.First, h.Base = first, n.Saved.Base
	n.Stable.IndexFirst = first
	included, delivered := uint64(0), 0
	h.Entries = make([]Entry, 0, len(records))
	for _, record := range records {
		transaction := record.(Transaction)
		if !transaction.Zxid.follows(h.Last()) {
			return "the log has a hole"
		}
		h.Entries = append(h.Entries, Entry{Zxid: transaction.Zxid, Transaction: record})
		if transaction.Zxid <= n.Saved.Zxid {
			included++
			delivered += kv.SizeOf(transaction.Command)
		}
		n.configure(transaction.Zxid, &transaction)
	}
	switch {
	case n.CurrentEpoch > n.AcceptedEpoch:
		return "the epochs on disk contradict one another"
	case h.Last().Epoch() > n.AcceptedEpoch:
		return "the log is ahead of the accepted epoch"
	case h.Last() < n.Saved.Zxid:
		return "the log does not reach the snapshot"
	}
	n.restore(out)
	h.Applied += included
	h.Snapshot += included
	h.Delivered = delivered
	n.Stable.IndexHanded = h.next() - 1
	n.Stable.IndexDurable = h.next() - 1
	return ""
}

// halt stops the node for good: silence is safe, a wrong vote is not.
func (n *Node) halt(why string, out *protocols.Effects) {
	n.Halted = true
	out.Note(protocols.Note{Kind: protocols.Halted, Text: why})
}
