package zab

import (
	"slices"

	"quorumlab/protocols"
)

// The assertions rely on what gets into the log and the configurations, so both are validated first.

// canFollow reports whether record is a well-formed transaction that may be the next after the zxid last,
// at a node that has accepted the given epoch.
func canFollow(record protocols.Record, last Zxid, accepted Epoch) bool {
	transaction, _ := record.(Transaction)
	if change, isChange := transaction.Command.(protocols.Reconfigure); isChange && !configurationOf(transaction.Zxid, change).isWellFormed() {
		return false
	}
	return transaction.Zxid.Follows(last) && transaction.Zxid.Epoch() <= accepted
}

// isWellFormed reports whether the members of c have valid IDs, and one disk each or none at all.
func (c Configuration) isWellFormed() bool {
	isInvalid := func(id protocols.NodeID) bool { return id == 0 || id > protocols.MaxNodeID }
	return !slices.ContainsFunc(c.Members, isInvalid) && (c.Disks == nil || len(c.Disks) == len(c.Members))
}

// continuesLog reports whether the records, up to the first damaged one, continue the log without a gap
// and within the accepted epoch. Records that the snapshot includes are skipped.
func (n *Node) continuesLog(records []protocols.Record) bool {
	start := max(n.History.Last(), n.DamagedTail.Snapshot.Zxid)
	last := start
	for _, record := range records {
		transaction, isTransaction := record.(Transaction)
		switch {
		case record == nil:
			return true
		case isTransaction && transaction.Zxid <= last && last == start:
		case canFollow(record, last, n.AcceptedEpoch):
			last = transaction.Zxid
		default:
			return false
		}
	}
	return true
}

// leadsUpTo reports whether the records are consecutive transactions that the zxid next can follow.
func (n *Node) leadsUpTo(records []protocols.Record, next Zxid) bool {
	for _, record := range slices.Backward(records) {
		zxid := zxidOfRecord(record)
		if zxid.Counter() == 0 || !next.Follows(zxid) || !canFollow(record, zxid-1, n.AcceptedEpoch) {
			return false
		}
		next = zxid
	}
	return true
}
