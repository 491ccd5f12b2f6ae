package recipes

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
)

// transferInvariants returns what remains of atomicity without a global transaction.
func transferInvariants() []protocols.Invariant {
	const source = "Helland: Life beyond Distributed Transactions, CIDR 2007; Garcia-Molina, Salem: Sagas, SIGMOD 1987"
	return []protocols.Invariant{{
		Name:       "booked-once",
		Statement:  "A transfer changes an account by its amount or not at all, and never after it was cancelled, however often and however late it is requested.",
		Source:     source,
		Notes:      []protocols.NoteKind{notes.Decided, notes.Voted},
		NewWatcher: func() protocols.Watcher { return &BookedOnceWatcher{} },
	}, {
		Name:       "settled",
		Statement:  "Once all faults have been repaired for long enough, a transfer has changed both accounts or neither, and no amount is still reserved.",
		Source:     source,
		Notes:      []protocols.NoteKind{notes.Decided, notes.Voted},
		NewWatcher: func() protocols.Watcher { return &SettlementWatcher{} },
	}}
}

// BookedOnceWatcher watches each posting by itself.
type BookedOnceWatcher struct {
	// Cancelled holds those that are cancelled or taken back, by transfer and account.
	Cancelled map[string]bool
}

// Observe implements protocols.Watcher.
func (b *BookedOnceWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	p, ok := note.Value.(Posting)
	if !ok {
		return false, i18n.Message{} // a teller has decided; what counts is what the banks do
	}
	name := p.Transfer.String()
	switch key := name + " " + p.Account; {
	case p.Change != 0 && p.Change != p.Amount:
		return true, i18n.Plain(fmt.Sprintf("transfer %s was to change %s by %+d, but has changed it by %+d", name, p.Account, p.Amount, p.Change))
	case p.State == Cancelled:
		put(&b.Cancelled, key, true)
	case b.Cancelled[key]:
		return true, i18n.Plain(fmt.Sprintf("%s has %s %d on %s for transfer %s, after that was cancelled there", note.Name, p.State, p.Amount, p.Account, name))
	}
	return true, i18n.Message{}
}

// SettlementWatcher watches the outcomes of transfers.
type SettlementWatcher struct {
	// Postings holds what was last heard of each posting, by transfer and account.
	Postings map[string]TimedPosting
}

// TimedPosting is a posting, and when it entered its state.
type TimedPosting struct {
	Posting
	Since time.Duration
}

// Observe implements protocols.Watcher.
func (s *SettlementWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	p, ok := note.Value.(Posting)
	if ok {
		put(&s.Postings, p.Transfer.String()+" "+p.Account, TimedPosting{p, note.Time})
	}
	return ok, i18n.Message{}
}

// Pending implements protocols.LivenessWatcher.
func (s *SettlementWatcher) Pending() (missing i18n.Message, since time.Duration) {
	for _, key := range slices.Sorted(maps.Keys(s.Postings)) {
		h := s.Postings[key]
		name := h.Transfer.String()
		other := s.Postings[name+" "+h.OtherAccount].Change
		switch {
		case h.State == Reserved:
			return i18n.Plain(fmt.Sprintf("transfer %s had not released its reservation of %d on %s", name, h.Amount, h.Account)), h.Since
		case h.Change+other != 0:
			return i18n.Plain(fmt.Sprintf("the two halves of transfer %s did not match (%s %+d, %s %+d)", name, h.Account, h.Change, h.OtherAccount, other)), h.Since
		}
	}
	return i18n.Message{}, 0
}
