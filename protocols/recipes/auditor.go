package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Auditor is a node that periodically compares the ledgers of simulated banks. If a money transfer
// has only its debit or only its credit, the auditor has the missing half applied. That half may
// just be in flight, so the auditor acts only if it is missing in two consecutive comparisons.
type Auditor struct {
	// Banks are the banks to reconcile.
	Banks []protocols.NodeID
	// Interval is the time between two comparisons of the ledgers.
	Interval time.Duration
	// Statements holds the debits and credits that each bank has reported for the current
	// comparison.
	Statements map[protocols.NodeID][]Posting
	// Missing holds the debits and credits that the previous comparison found missing.
	Missing []Posting
	// Reported holds the missing debits and credits that the auditor has already reported.
	Reported []Posting
}

// Audit is the message by which an Auditor asks a bank for the list of all its debits and credits.
type Audit struct{}

// Statement is a bank's response to an auditor: the list of all its debits and credits.
type Statement struct {
	// Postings holds all debits and credits of the bank.
	Postings []Posting
}

// MissingPostingFound is the kind of event that an auditor of bank ledgers reports when it finds
// that the debit or the credit of a money transfer is missing. The event's Value holds the missing
// debit or credit.
const MissingPostingFound protocols.NoteKind = "found-missing"

// timerAudit fires when an Auditor, a node in the money-transfer example, must start its next
// comparison of the banks' ledgers.
var timerAudit = protocols.Timer{Name: "audit"}

// Step handles one event. The auditor periodically asks all banks for their ledgers, and compares
// the ledgers once every bank has answered.
func (a *Auditor) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		out.SetTimer(timerAudit, a.Interval, a.Interval)
	case protocols.TimerFired:
		a.Statements = map[protocols.NodeID][]Posting{}
		for _, bank := range a.Banks {
			out.Send(bank, Audit{})
		}
		out.SetTimer(timerAudit, a.Interval, a.Interval)
	case protocols.Received:
		if m, ok := e.Message.(Statement); ok && a.Statements != nil {
			a.Statements[e.From] = m.Postings
			if len(a.Statements) == len(a.Banks) {
				a.compare(out)
				a.Statements = nil
			}
		}
	}
}

// compare matches the banks' debits against their credits to find money transfers of which only one
// half has been applied. If the same half was already missing in the previous audit, the auditor
// asks the responsible bank to apply that half.
func (a *Auditor) compare(out *protocols.Effects) {
	var missing []Posting
	for _, bank := range a.Banks {
		for _, p := range a.Statements[bank] {
			half := p.counterRequest(bank)
			booked := func(other Posting) bool {
				return other.Transfer == half.Transfer && other.Account == half.Account && other.State.isBooked()
			}
			if !p.State.isBooked() || slices.ContainsFunc(a.Statements[p.OtherBank], booked) {
				continue
			}
			missing = append(missing, half.Posting)
			if !slices.Contains(a.Missing, half.Posting) {
				continue
			}
			if !slices.Contains(a.Reported, half.Posting) {
				a.Reported = append(a.Reported, half.Posting)
				out.Note(protocols.Note{Kind: MissingPostingFound, Slot: uint64(p.Transfer), Value: half.Posting})
			}
			out.Send(p.OtherBank, half)
		}
	}
	a.Missing = missing
}

// auditorRecipe returns the definition of the application "auditor", which compares the banks'
// ledgers and completes half-finished transfers.
func auditorRecipe() Recipe {
	return Recipe{
		Name: "auditor", Standalone: true, Summary: "compares the books of the banks, and books what is missing",
		Parameters: []protocols.Parameter{{Name: "audit", Default: "10", Help: "ticks between two audits"}},
		Types:      protocols.Types{"recipes.Auditor": (*Auditor)(nil)}, Notes: []protocols.NoteKind{MissingPostingFound},
		New: func(p *Environment) protocols.Node {
			return &Auditor{Banks: p.Applications["bank"], Interval: p.Ticks("audit", 1)}
		},
	}
}
