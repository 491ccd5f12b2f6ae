package zookeeper

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A new ensemble that is started on the folders of Apache ZooKeeper takes their data over. The copies may
// differ in their last transactions, and only the one with the highest zxid is sure to have all that were
// acknowledged. Each server with a copy therefore offers its zxid to the others, and a server without one
// answers that it has none. Once a server has heard from all voters and its copy is the best, its host
// loads that copy through the log, as it would restore a backup. The offers do not change, so the same
// server is chosen again after any crash. No server that has seen an offer accepts clients until then.
//
// Nobody waits for an observer, whose copy matters only if the voters have lost theirs. If it is chosen
// beside a voter's, the tree ends up with one of the two, whole.

// TakeoverChosen is the note of the server whose copy of ZooKeeper's data is to be loaded. Its host must
// then submit that copy as tree.Load commands.
const TakeoverChosen protocols.NoteKind = "takeover-chosen"

// TakeoverMissed is the note of a server whose copy cannot be loaded any more, because the ensemble is in
// use with other data, or with an earlier state of the same.
const TakeoverMissed protocols.NoteKind = "takeover-missed"

// TakeoverOffer is the message in which a server says what it has of ZooKeeper's data.
type TakeoverOffer struct {
	// HasData is true if the server has a copy.
	HasData bool
	// Zxid is the zxid of the last transaction in that copy.
	Zxid int64
}

// offerData sends the zxid of this server's copy to all others, if it has one that may still be needed.
func (s *Server) offerData(out *protocols.Effects) {
	if !s.Options.Offer.HasData || !s.tree().CanLoad() {
		return
	}
	put(&s.Offers, s.Self, s.Options.Offer)
	for _, id := range s.Servers {
		if id != s.Self {
			out.Send(id, s.Options.Offer)
		}
	}
}

// onTakeoverOffer records another server's offer, and answers it if this server makes none of its own.
func (s *Server) onTakeoverOffer(from protocols.NodeID, offer TakeoverOffer, out *protocols.Effects) {
	if !s.tree().CanLoad() {
		return
	}
	put(&s.Offers, from, offer)
	if offer.HasData && !s.Options.Offer.HasData {
		out.Send(from, TakeoverOffer{})
	}
}

// awaitsTakeover reports whether a server has ZooKeeper's data that the tree still lacks.
func (s *Server) awaitsTakeover() bool {
	return s.tree().CanLoad() && slices.ContainsFunc(s.Servers, func(id protocols.NodeID) bool { return s.Offers[id].HasData })
}

// decideOnCopy reports, once each, that this server's copy is to be loaded, or that it has come too late.
func (s *Server) decideOnCopy(out *protocols.Effects) {
	decision := s.CopyDecision
	switch t := s.tree(); {
	case !s.Options.Offer.HasData:
	case !t.CanLoad():
		var loaded int64
		if _, err := fmt.Sscanf(t.LoadStatus.Backup, tree.TakeoverBackup, &loaded); err != nil || loaded < s.Options.Offer.Zxid {
			decision = TakeoverMissed
		}
	case s.hasBestCopy():
		decision = TakeoverChosen
	}
	if decision != s.CopyDecision {
		s.CopyDecision = decision
		out.Note(protocols.Note{Kind: decision})
	}
}

// hasBestCopy reports whether all voters have made their offers, and no known copy is more advanced than
// this server's. Among equal copies, that of the lowest ID is the best.
func (s *Server) hasBestCopy() bool {
	own := s.Options.Offer
	return !slices.ContainsFunc(s.Servers, func(id protocols.NodeID) bool {
		other, isKnown := s.Offers[id]
		return !isKnown && slices.Contains(s.Members, id) || other.HasData && (other.Zxid > own.Zxid || other.Zxid == own.Zxid && id < s.Self)
	})
}
