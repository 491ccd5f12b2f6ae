package zab

import "quorumlab/protocols"

// EntryIDs implements protocols.MatchingLog, with which backups and the logs of stopped nodes are compared.
func (n *Node) EntryIDs() (ids []protocols.EntryID) {
	log, _ := n.UncommittedEntries()
	for _, record := range append([]protocols.Record{Transaction{Zxid: n.History.Committed()}}, log...) {
		transaction, _ := record.(Transaction)
		ids = append(ids, protocols.EntryID{Epoch: uint64(transaction.Zxid.Epoch()), Index: uint64(transaction.Zxid.Counter())})
	}
	return ids
}
