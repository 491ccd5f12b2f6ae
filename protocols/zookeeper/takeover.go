package zookeeper

import (
	"slices"

	"quorumlab/protocols"
)

// A new ensemble that is started on the folders of Apache ZooKeeper takes their data over. The copies may
// differ in their last transactions, and only the one with the highest zxid is sure to have all that were
// acknowledged. Each server with a copy therefore offers its zxid to the others, and a server without one
// answers that it has none. Once a voter has heard from all voters and its copy is the best, its host loads
// that copy through the log, as it would restore a backup. The offers do not change, so the same server
// is chosen again after any crash. No server that has seen an offer accepts clients until then.

// TakeoverChosen is the note of the server whose copy of ZooKeeper's data is to be loaded. Its host must
// then submit that copy as tree.Load commands.
const TakeoverChosen protocols.NoteKind = "takeover-chosen"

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

// awaitsTakeover reports whether a voter has ZooKeeper's data that the tree still lacks.
func (s *Server) awaitsTakeover() bool {
	return slices.ContainsFunc(s.Members, func(id protocols.NodeID) bool { return s.Offers[id].HasData }) && s.tree().CanLoad()
}

// chooseCopy reports, once, that this server's copy is the most advanced of all voters'. Among equal
// copies, that of the lowest ID is chosen.
func (s *Server) chooseCopy(out *protocols.Effects) {
	own := s.Options.Offer
	if !own.HasData || s.IsChosen || !slices.Contains(s.Members, s.Self) || !s.tree().CanLoad() {
		return
	}
	for _, id := range s.Members {
		other, isKnown := s.Offers[id]
		if !isKnown || other.HasData && (other.Zxid > own.Zxid || other.Zxid == own.Zxid && id < s.Self) {
			return
		}
	}
	s.IsChosen = true
	out.Note(protocols.Note{Kind: TakeoverChosen})
}
