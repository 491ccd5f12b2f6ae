package raft

import "quorumlab/protocols"

// EntryIDs implements protocols.MatchingLog, with which the logs of stopped nodes are compared. A
// running node does not use it.
func (n *Node) EntryIDs() (ids []protocols.EntryID) {
	for _, e := range append([]Entry{{At: n.Log.positionAt(n.CommitIndex)}}, n.unappliedEntries()...) {
		ids = append(ids, protocols.EntryID{Epoch: e.At.Term, Index: e.At.Index})
	}
	return ids
}
