package raft

import "quorumlab/protocols"

// EntryIDs implements protocols.MatchingLog, with which the logs of stopped nodes are compared. A
// running node does not use it.
func (n *Node) EntryIDs() (ids []protocols.EntryID) {
	entries := append([]Entry{{At: n.Log.positionAt(n.CommitIndex)}}, n.unappliedEntries()...)
	for i, e := range entries {
		if i > 0 && e.Value == nil && i+1 < len(entries) && entries[i+1].Value != nil {
			e.At = entries[i+1].previous()
		}
		ids = append(ids, protocols.EntryID{Epoch: e.At.Term, Index: e.At.Index})
	}
	return ids
}
