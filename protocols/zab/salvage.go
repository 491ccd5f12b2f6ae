package zab

import "quorumlab/protocols"

// EntryIDs implements protocols.MatchingLog, with which backups and the logs of stopped nodes are compared.
func (n *Node) EntryIDs() (ids []protocols.EntryID) {
	log, _ := n.UncommittedEntries()
	for _, record := range append([]protocols.Record{Transaction{Zxid: n.History.Committed()}}, log...) {
		transaction, _ := record.(Transaction)
		ids = append(ids, transaction.EntryID())
	}
	return ids
}

// EntryID returns the transaction's zxid in the form of protocols.MatchingLog.
func (t Transaction) EntryID() protocols.EntryID {
	return protocols.EntryID{Epoch: uint64(t.Zxid.Epoch()), Index: uint64(t.Zxid.Counter())}
}

// inferEpochs raises the epochs to those of the saved snapshot and of the given records. An operator ranks
// salvaged data by its epoch, which outdated metadata would understate.
func (n *Node) inferEpochs(records []protocols.Record) {
	newest := n.SavedSnapshot.Zxid
	for _, record := range records {
		transaction, _ := record.(Transaction)
		newest = max(newest, transaction.Zxid)
	}
	n.CurrentEpoch = max(n.CurrentEpoch, newest.Epoch())
	n.AcceptedEpoch = max(n.AcceptedEpoch, n.CurrentEpoch)
}
