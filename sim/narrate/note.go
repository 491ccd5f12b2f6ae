package narrate

import (
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/support/lazyregexp"
)

// noteMessageIDs gives the translatable description for each common kind of note. A note is a
// milestone that a node reports, such as becoming leader. The values are keys in the translation
// files. A description can include the note's Text field through the placeholder "Text".
var noteMessageIDs = map[protocols.NoteKind]string{
	protocols.Role:              "narrate.note.role",
	protocols.Leading:           "narrate.note.leading",
	protocols.Broadcast:         "narrate.note.broadcast",
	protocols.Delivered:         "narrate.note.delivered",
	protocols.Restored:          "narrate.note.restored",
	protocols.Synchronized:      "narrate.note.synchronized",
	protocols.Diverged:          "narrate.note.diverged",
	protocols.Halted:            "narrate.note.halted",
	protocols.VotesLost:         "narrate.note.votes-lost",
	protocols.MembershipChanged: "narrate.note.membership-changed",
	protocols.TxnStarted:        "narrate.note.txn-started",
	protocols.Voted:             "narrate.note.voted",
	protocols.Decided:           "narrate.note.decided",
	protocols.Blocked:           "narrate.note.blocked",
	protocols.Heuristic:         "narrate.note.heuristic",
	protocols.HeuristicDamage:   "narrate.note.heuristic-damage",
	protocols.Proposed:          "narrate.note.proposed",
	protocols.Accepted:          "narrate.note.accepted",
	protocols.Chosen:            "narrate.note.chosen",
	protocols.Promised:          "narrate.note.promised",
	protocols.LeaseAcquired:     "narrate.note.lease-acquired",
	protocols.LeaseExpired:      "narrate.note.lease-expired",
	protocols.LockAcquired:      "narrate.note.lock-acquired",
	protocols.LockReleased:      "narrate.note.lock-released",
	protocols.TokenAccepted:     "narrate.note.token-accepted",
	protocols.ConfigPublished:   "narrate.note.config-published",
	protocols.ConfigLearned:     "narrate.note.config-learned",
	protocols.JobDue:            "narrate.note.job-due",
	protocols.JobDone:           "narrate.note.job-done",
	grayfailure.DiskStalled:     "narrate.note.disk-stalled",
	grayfailure.DiskRecovered:   "narrate.note.disk-recovered",
	grayfailure.GivingWay:       "narrate.note.giving-way",
}

// actionDescriber is implemented by a value that can describe a node's action itself, such as a
// bank's debit or credit. When a node reports a milestone (a note) with such a value attached, that
// description is shown in place of the generic one.
type actionDescriber interface{ DescribeAction() i18n.Message }

// NodeNote describes a note, a milestone that a node has reported, as a sentence whose subject is
// the node: "n1 leads, term 3".
func (n *Narrator) NodeNote(node protocols.NodeID, note *protocols.Note) i18n.Message {
	return i18n.New("narrate.note.with-subject", "Node", n.NodeName(node), "Action", n.Note(note))
}

// Note describes, for the user, an event that a node has reported, as in "leads, term 3". The text
// does not name the node. If the translation files have no sentence for this kind of event, the
// text is just the name of the kind.
func (n *Narrator) Note(note *protocols.Note) i18n.Message {
	var action i18n.Message
	if value, ok := note.Value.(actionDescriber); ok {
		return value.DescribeAction()
	} else if id, shared := noteMessageIDs[note.Kind]; !shared {
		kind := i18n.Lookup("note.kind."+string(note.Kind), string(note.Kind))
		action = i18n.New("narrate.note.generic", "Kind", kind, "Text", Phrase(note.Text))
	} else {
		action = i18n.New(id, "Text", Phrase(note.Text))
	}
	switch note.Kind {
	case protocols.JobDue, protocols.JobDone:
		return i18n.New("narrate.note.with-due-time", "Action", action, "Time", time.Duration(note.Slot)*time.Millisecond)
	case protocols.ConfigPublished, protocols.ConfigLearned:
		return i18n.New("narrate.note.with-version", "Action", action, "Version", note.Slot)
	}
	action = n.withSlot(n.withTerm(action, note), note)
	switch value := note.Value.(type) {
	case nil:
		return action
	case protocols.Reconfigure: // The note reports the new members, not a request to change them.
		return i18n.New("narrate.note.with-value", "Action", action, "Value", n.Value(value.Members))
	}
	return i18n.New("narrate.note.with-value", "Action", action, "Value", n.Value(note.Value))
}

// withTerm adds the term, epoch or ballot to action, the description of a milestone that a node has
// reported: "leads" becomes "leads, term 3". The number comes from note.Term, and is left out if it
// is 0. For a milestone about a lock, it is shown as a fencing token.
func (n *Narrator) withTerm(action i18n.Message, note *protocols.Note) i18n.Message {
	switch {
	case note.Term == 0:
		return action
	case note.Kind == protocols.LockAcquired || note.Kind == protocols.TokenAccepted:
		return i18n.New("narrate.note.with-token", "Action", action, "Token", note.Term)
	}
	return i18n.New("narrate.note.with-term", "Action", action, "Name", display.Word(n.termName(note)), "Term", display.Term(note.Term))
}

// Term returns a term with the protocol's word for it, such as "epoch 2".
func (n *Narrator) Term(term uint64) i18n.Message {
	name := n.termName(&protocols.Note{Kind: protocols.Leading, Term: term})
	return i18n.New("narrate.term", "Name", display.Word(name), "Term", display.Term(term))
}

// Entry returns the place of a log entry in the protocol's words, such as "entry 3@1", "slot 3" or "zxid 1:3".
// slot is as in protocols.Note, and term is 0 if it is unknown.
func (n *Narrator) Entry(slot, term uint64) i18n.Message {
	switch namers := implementers(n.types, &n.entryNamers); {
	case slot>>32 != 0:
		return i18n.New("narrate.entry.zxid", "Zxid", display.Slot(slot))
	case len(namers) > 0 && term == 0:
		return i18n.New("narrate.entry.index", "Index", slot)
	case len(namers) > 0:
		return i18n.New("narrate.entry.named", "Name", namers[0].EntryName(slot, term))
	case term == 0:
		return i18n.New("narrate.entry.slot", "Slot", slot)
	}
	return i18n.New("narrate.entry.slot-of-term", "Slot", slot, "Term", n.Term(term))
}

// termName returns the English word, such as "term" or "epoch", that the protocol uses for the
// number in note.Term.
func (n *Narrator) termName(note *protocols.Note) string {
	for _, namer := range implementers(n.types, &n.termNamers) {
		if name := namer.TermName(note.Kind); name != "" {
			return name
		}
	}
	if protocols.Ballot(note.Term).Count() != 0 {
		return "ballot"
	}
	return "term"
}

// withSlot adds a log position to action, the description of a milestone that a node has reported.
// The position comes from note.Slot, and is left out if it is 0. In the atomic commit protocols,
// note.Slot is shown as a transaction's number instead.
func (n *Narrator) withSlot(action i18n.Message, note *protocols.Note) i18n.Message {
	switch note.Kind {
	case protocols.TxnStarted, protocols.Voted, protocols.Decided, protocols.Heuristic, protocols.HeuristicDamage:
		return i18n.New("narrate.note.with-transaction", "Action", action, "Transaction", display.Slot(note.Slot))
	}
	if note.Slot == 0 {
		return action
	}
	if len(implementers(n.types, &n.entryNamers)) > 0 {
		return i18n.New("narrate.note.with-index", "Action", action, "Index", note.Slot)
	}
	return i18n.New("narrate.note.with-slot", "Action", action, "Slot", display.Slot(note.Slot))
}

// Phrase returns a translatable message for a short English phrase that a protocol defines. The key
// in the translation files is derived from the phrase: "No quorum" has the key
// "note.text.no-quorum". A phrase without a translation is shown in English.
func Phrase(english string) i18n.Message {
	if english == "" {
		return i18n.Message{}
	}
	return i18n.Lookup("note.text."+nonAlphanumeric().ReplaceAllString(strings.ToLower(english), "-"), english)
}

// nonAlphanumeric matches the runs of characters that become a hyphen when a phrase is turned into
// the ID of its translation.
var nonAlphanumeric = lazyregexp.New(`[^a-z0-9]+`)
