package recipes

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// transferInvariants returns the two invariants that money transfers between banks must satisfy
// without a distributed transaction. "booked-once" says that a transfer changes each account at
// most once. "settled" says that it eventually changes both accounts or neither.
func transferInvariants() []protocols.Invariant {
	const source = "Helland: Life beyond Distributed Transactions, CIDR 2007; Garcia-Molina, Salem: Sagas, SIGMOD 1987"
	return []protocols.Invariant{{
		Name:       "booked-once",
		Statement:  "A transfer changes an account by its amount or not at all, and never after it was cancelled, however often and however late it is requested.",
		Source:     source,
		Notes:      []protocols.NoteKind{protocols.Decided, protocols.Voted},
		NewWatcher: func() protocols.Watcher { return &BookedOnceWatcher{} },
	}, {
		Name:       "settled",
		Statement:  "Once all faults have been repaired for long enough, a transfer has changed both accounts or neither, and no amount is still reserved.",
		Source:     source,
		Notes:      []protocols.NoteKind{protocols.Decided, protocols.Voted},
		NewWatcher: func() protocols.Watcher { return &SettlementWatcher{} },
	}}
}

// BookedOnceWatcher checks that a transfer debits or credits an account at most once, and never
// after the transfer was cancelled.
type BookedOnceWatcher struct {
	// Cancelled is the set of cancelled debits and credits. A key is the transfer ID, a space and
	// the account.
	Cancelled map[string]bool
}

// Observe checks a debit or credit that a bank has reported. The debit or credit must change the
// balance by exactly its amount or not at all, and must not be applied after it was cancelled. The
// result exercised is true if the event was one that this check examines, and violation is empty
// unless the check failed.
func (b *BookedOnceWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	p, ok := note.Value.(Posting)
	if !ok {
		return false, i18n.Message{} // This is a teller's decision; only the banks' notes count.
	}
	name := p.Transfer.String()
	key := name + " " + p.Account
	switch {
	case p.Change != 0 && p.Change != p.Amount:
		return true, i18n.New("recipes.wrong-amount", "Transfer", name, "Account", p.Account, "Amount", signed(p.Amount), "Change", signed(p.Change))
	case p.State == Cancelled:
		put(&b.Cancelled, key, true)
	case b.Cancelled[key] && p.State == Reserved:
		return true, i18n.New("recipes.reserved-after-cancel", "Bank", note.Name, "Amount", signed(p.Amount), "Account", p.Account, "Transfer", name)
	case b.Cancelled[key]:
		return true, i18n.New("recipes.booked-after-cancel", "Bank", note.Name, "Amount", signed(p.Amount), "Account", p.Account, "Transfer", name)
	}
	return true, i18n.Message{}
}

// signed formats an amount with its sign, such as "+20".
func signed(amount int64) string { return fmt.Sprintf("%+d", amount) }

// SettlementWatcher checks that the debit and the credit of each transfer eventually sum to zero,
// and that no amount stays reserved.
type SettlementWatcher struct {
	// Postings holds the latest state of each debit and credit. A key is the transfer ID, a space
	// and the account.
	Postings map[string]TimedPosting
}

// TimedPosting is a debit or credit together with the time at which it was last reserved, applied
// or cancelled.
type TimedPosting struct {
	// Posting is the posting in its latest state.
	Posting
	// Since is when the debit or credit entered its latest state.
	Since time.Duration
}

// Observe records a bank's report on the state of a debit or credit, which is one side of a money
// transfer. Observe never returns a violation, because the invariant is about liveness: the method
// Pending later reports transfers that did not finish.
func (s *SettlementWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	p, ok := note.Value.(Posting)
	if ok {
		put(&s.Postings, p.Transfer.String()+" "+p.Account, TimedPosting{p, note.Time})
	}
	return ok, i18n.Message{}
}

// Pending describes a money transfer that is unfinished: it still has an amount reserved, or its
// debit and credit do not sum to zero. It also returns the time since which that has been so. The
// description is empty if there is no such transfer.
func (s *SettlementWatcher) Pending() (missing i18n.Message, since time.Duration) {
	for _, key := range slices.Sorted(maps.Keys(s.Postings)) {
		h := s.Postings[key]
		name := h.Transfer.String()
		other := s.Postings[name+" "+h.OtherAccount].Change
		switch {
		case h.State == Reserved:
			return i18n.New("recipes.still-reserved", "Transfer", name, "Amount", signed(h.Amount), "Account", h.Account), h.Since
		case h.Change+other != 0:
			return i18n.New("recipes.unbalanced", "Transfer", name, "Account", h.Account, "Change", signed(h.Change),
				"OtherAccount", h.OtherAccount, "OtherChange", signed(other)), h.Since
		}
	}
	return i18n.Message{}, 0
}

// transferGuarantees returns what tellers and banks promise with the given parameters.
func transferGuarantees(parameters map[string]string, hasAuditor bool) protocols.Guarantees {
	g := protocols.Guarantees{Waived: []string{"linearizable", "strict-serializable", "conservation", "ac1"}, Extra: []string{"read-uncommitted"}}
	strategy := strategyOf(parameters["transfers"])
	switch {
	case parameters["guards"] != "on":
		g.Waived = append(g.Waived, "booked-once", "settled")
	case strategy.Reserves || strategy.Outbox: // Nothing that a reader can see is ever undone.
		g.Extra, g.KeepsWrites = []string{"read-committed"}, true
	case strategy.Durable || hasAuditor && !strategy.CreditFirst:
		g.KeepsWrites = true
	default:
		g.Waived = append(g.Waived, "settled")
	}
	return g
}
