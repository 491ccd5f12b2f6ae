package zookeeper

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A new ensemble that is started on the folders of Apache ZooKeeper takes their data over. The copies may
// differ in their last transactions, and only one with the highest zxid is sure to have all that were
// acknowledged; but a bug or an operator may have left a hole in it. Each server with a copy therefore offers
// a description of it to the others (copies.go), and a server without one answers that it has none. Once a
// server has heard from all servers, and its copy is a newest one that most copies confirm, its host loads
// that copy through the log, as it would restore a backup. If there is no such copy, nothing is loaded. The
// offers do not change, so the same server is chosen again after any crash. No server that has seen an offer
// accepts clients until then, if it awaits a copy.
//
// A copy that only a minority of the voters has is loaded only if all the others await one, which they do if
// the ensemble was formed with it. One that comes later may be left from a ZooKeeper that was retired long ago.
// No copy is loaded once a client has written anything, even if the tree is empty again.
//
// An offer changes only if its server is restarted with other files. That ends a load whose copy is no longer the chosen
// one. If two copies are chosen at once, the tree ends up with one of them, whole.

// TakeoverAwaited is the note of a server with a copy that waits for others to make their offers, or to load a copy. Text
// lists their IDs.
const TakeoverAwaited protocols.NoteKind = "takeover-awaited"

// TakeoverChosen is the note of the server whose copy of ZooKeeper's data is to be loaded. Its host must
// then submit that copy as restore.Part commands for as long as Server.IsCopyChosen, and start over if one is refused.
// Text describes the copies unless all voters confirm this one.
const TakeoverChosen protocols.NoteKind = "takeover-chosen"

// TakeoverRefused is the note of a server that has heard from all servers, and finds that no copy can be
// trusted. Text describes the copies.
const TakeoverRefused protocols.NoteKind = "takeover-refused"

// TakeoverMissed is the note of a server whose copy cannot be loaded any more, because the ensemble is in
// use with other data, or with an earlier state of the same.
const TakeoverMissed protocols.NoteKind = "takeover-missed"

// TakeoverDone is the note of a server with a copy, once its tree has that copy or a newer one.
const TakeoverDone protocols.NoteKind = "takeover-done"

// CopyOffered is the note of a server that starts with a copy. Its Slot is the copy's last zxid, and its Text is
// offeredByVoter unless the server is an observer.
const CopyOffered protocols.NoteKind = "copy-offered"

const offeredByVoter = "voter"

// noteCopy reports this server's copy, if it has one.
func (s *Server) noteCopy(out *protocols.Effects) {
	note := protocols.Note{Kind: CopyOffered, Slot: uint64(s.Options.Offer.Zxid)}
	if slices.Contains(s.Members, s.Self) {
		note.Text = offeredByVoter
	}
	if s.Options.Offer.HasData {
		out.Note(note)
	}
}

// offerData sends the description of this server's copy to all others, if it has one that may still be needed.
func (s *Server) offerData(out *protocols.Effects) {
	if !s.Options.Offer.HasData || !s.tree().CanTakeOver() {
		return
	}
	put(&s.Offers, s.Self, s.Options.Offer)
	out.SendOthers(s.Self, s.Servers, s.Options.Offer)
}

// onTakeoverOffer records another server's offer, and answers it if this server makes none of its own.
func (s *Server) onTakeoverOffer(from protocols.NodeID, offer TakeoverOffer, out *protocols.Effects) {
	if !s.tree().CanTakeOver() {
		return
	}
	put(&s.Offers, from, offer)
	if offer.HasData && !s.Options.Offer.HasData {
		out.Send(from, s.Options.Offer)
	}
}

// awaitsTakeover reports whether a server has ZooKeeper's data that this one awaits, or is loading it.
func (s *Server) awaitsTakeover() bool {
	if s.tree().Procedure() == tree.TakingOver {
		return true
	} else if !s.Options.Offer.wantsTakeover() {
		return false
	}
	return s.tree().CanTakeOver() && slices.ContainsFunc(s.Servers, func(id protocols.NodeID) bool { return s.Offers[id].HasData })
}

// decideOnCopy reports, whenever that becomes true, that this server's copy is to be loaded, that none can be, or that it has
// come too late.
func (s *Server) decideOnCopy(out *protocols.Effects) {
	decision := s.CopyDecision
	switch {
	case s.tree().Procedure() == tree.Restoring: // If that is withdrawn, this copy must still count.
	case !s.tree().CanTakeOver():
		s.endTakeover(out)
		return
	case !s.Options.Offer.HasData:
	case len(s.missingOffers()) > 0:
		s.awaitCopies(s.missingOffers(), out)
		return
	default:
		chosen := s.chooseCopy()
		switch chosen {
		case s.Self:
			decision = TakeoverChosen
		case 0:
			decision = TakeoverRefused
		default:
			s.awaitCopies([]protocols.NodeID{chosen}, out)
			return
		}
	}
	if decision != s.CopyDecision {
		s.CopyDecision = decision
		out.Note(protocols.Note{Kind: decision, Text: s.describeDifferences()})
	}
}

// awaitCopies reports for which servers the takeover waits, whenever that changes.
func (s *Server) awaitCopies(servers []protocols.NodeID, out *protocols.Effects) {
	if s.CopyDecision != TakeoverAwaited || !slices.Equal(servers, s.AwaitedCopies) {
		out.Note(protocols.Note{Kind: TakeoverAwaited, Text: fmt.Sprint(servers)})
	}
	s.CopyDecision = TakeoverAwaited
	s.AwaitedCopies = servers
}

// IsCopyChosen reports whether this server's copy is still to be loaded.
func (s *Server) IsCopyChosen() bool { return s.CopyDecision == TakeoverChosen }

// endTakeover forgets all copies, because the tree has data. Otherwise they would be awaited again if
// clients deleted all znodes.
func (s *Server) endTakeover(out *protocols.Effects) {
	if own := s.Options.Offer; own.HasData {
		var loaded int64
		id, _ := s.tree().Restored()
		if _, err := fmt.Sscanf(id, tree.TakeoverBackup, &loaded); err != nil || loaded < own.Zxid {
			out.Note(protocols.Note{Kind: TakeoverMissed})
		} else {
			out.Note(protocols.Note{Kind: TakeoverDone})
		}
	}
	s.Options.Offer = TakeoverOffer{}
	s.Offers = nil
	s.AwaitedCopies = nil
	s.CopyDecision = ""
}

// missingOffers returns the configured servers that have yet to say what they have. Observers count too: one may have the
// newest copy, or show a hole in the others, and a server that restarts has forgotten what it said.
func (s *Server) missingOffers() []protocols.NodeID {
	awaited := slices.Clone(s.Members)
	for _, spec := range s.Options.Specs { // s.Servers also has those that are gone for good.
		if !slices.Contains(awaited, spec.ID) {
			awaited = append(awaited, spec.ID)
		}
	}
	return slices.DeleteFunc(awaited, func(id protocols.NodeID) bool {
		_, isKnown := s.Offers[id]
		return isKnown
	})
}

// withCopies returns those of the given servers that are known to have a copy.
func (s *Server) withCopies(servers []protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(servers), func(id protocols.NodeID) bool { return !s.Offers[id].HasData })
}

// chooseCopy returns the lowest ID of a server whose copy has the highest zxid and is confirmed, or 0 if there
// is none. An older copy is never chosen instead: only an operator may give up transactions.
func (s *Server) chooseCopy() protocols.NodeID {
	isUnwilling := func(id protocols.NodeID) bool { return !s.Offers[id].wantsTakeover() }
	if 2*len(s.withCopies(s.Members)) <= len(s.Members) && slices.ContainsFunc(s.Members, isUnwilling) {
		return 0
	}
	owners := s.withCopies(s.Servers)
	newest := int64(0)
	for _, id := range owners {
		newest = max(newest, s.Offers[id].Zxid)
	}
	for _, id := range owners {
		if s.Offers[id].Zxid == newest && s.isConfirmed(id, owners) {
			return id
		}
	}
	return 0
}

// isConfirmed reports whether most of the voters' copies agree with the candidate's, and no copy shows a hole
// in it. owners are all servers with a copy, which count instead unless most voters have one.
func (s *Server) isConfirmed(candidate protocols.NodeID, owners []protocols.NodeID) bool {
	offer := s.Offers[candidate]
	var rivals []TakeoverOffer
	for _, id := range owners {
		if offer.lacksCommittedChangesOf(s.Offers[id]) {
			return false
		}
		if compareCopies(offer, s.Offers[id]) == copiesDiffer {
			rivals = append(rivals, s.Offers[id])
		}
	}
	witnesses := s.withCopies(s.Members)
	if 2*len(witnesses) <= len(s.Members) {
		witnesses = owners
	}
	confirmations := 0
	for _, id := range witnesses {
		mayPrecede := func(rival TakeoverOffer) bool {
			relation := compareCopies(s.Offers[id], rival)
			return relation == copiesAgree || relation == copiesApart
		}
		// A copy that ends before two others part says nothing about which of them is right.
		if id == candidate || compareCopies(s.Offers[id], offer) == copiesAgree && !slices.ContainsFunc(rivals, mayPrecede) {
			confirmations++
		}
	}
	return 2*confirmations > len(witnesses)
}

// describeDifferences tells an operator where each copy ends, which pairs do not agree, and which voters have
// no copy. It returns "" if all have one and all agree.
func (s *Server) describeDifferences() string {
	var ends, pairs []string
	owners := s.withCopies(s.Servers)
	for i, a := range owners {
		ends = append(ends, fmt.Sprintf("node %d ends at zxid %#x", a, s.Offers[a].Zxid))
		for _, b := range owners[i+1:] {
			relation := compareCopies(s.Offers[a], s.Offers[b])
			switch {
			case s.Offers[a].lacksCommittedChangesOf(s.Offers[b]):
				pairs = append(pairs, fmt.Sprintf("node %d lacks committed transactions of node %d", a, b))
			case s.Offers[b].lacksCommittedChangesOf(s.Offers[a]):
				pairs = append(pairs, fmt.Sprintf("node %d lacks committed transactions of node %d", b, a))
			case relation != copiesAgree:
				pairs = append(pairs, fmt.Sprintf("node %d %s node %d", a, relation, b))
			}
		}
	}
	var lacking []string
	for _, id := range s.Members {
		offer, isKnown := s.Offers[id]
		switch {
		case !isKnown || offer.HasData:
		case offer.AwaitsCopy:
			lacking = append(lacking, fmt.Sprintf("node %d has no copy", id))
		default:
			lacking = append(lacking, fmt.Sprintf("node %d has no copy, and awaits none", id))
		}
	}
	if len(pairs)+len(lacking) == 0 {
		return ""
	}
	return strings.Join(slices.Concat(pairs, lacking, ends), "; ")
}
