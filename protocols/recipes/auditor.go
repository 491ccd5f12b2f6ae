package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Auditor is a node that periodically reconciles the banks' postings, and books the missing half of
// any transfer. A posting that is missing once may be in flight, so the auditor acts only if it is
// missing in two consecutive rounds.
type Auditor struct {
	// Banks are the banks to reconcile.
	Banks []protocols.NodeID
	// Interval is the time between rounds.
	Interval time.Duration
	// Statements holds the postings that each bank has reported in the current round.
	Statements map[protocols.NodeID][]Posting
	// Missing holds the postings that were missing in the previous round.
	Missing []Posting
	// Reported holds the missing postings for which a note has been emitted.
	Reported []Posting
}

// Audit is the message by which an Auditor asks a bank for its Statement.
type Audit struct{}

// Statement is a bank's response to an Audit.
type Statement struct {
	// Postings holds all postings of the bank.
	Postings []Posting
}

// MissingPostingFound is the kind of note by which an Auditor reports that the Posting in Value is
// missing.
const MissingPostingFound protocols.NoteKind = "found-missing"

// timerAudit fires when an Auditor must start a round.
var timerAudit = protocols.Timer{Name: "audit"}

// Step implements protocols.Node.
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
			if a.Statements[e.From] = m.Postings; len(a.Statements) == len(a.Banks) {
				a.compare(out)
				a.Statements = nil
			}
		}
	}
}

// compare looks for booked postings whose opposite posting is not booked, and asks the other bank
// to book those that were also missing in the previous round.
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

// auditorRecipe returns the recipe "auditor", whose node is an Auditor.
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
