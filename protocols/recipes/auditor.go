package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Auditor periodically compares the banks' books and has the missing half of a transfer booked. A
// half that is missing once may be in flight, so it waits until it finds it missing again.
type Auditor struct {
	Banks    []protocols.NodeID
	Interval time.Duration
	// Statements are what the banks have shown in this round, Missing the halves that were not there in the last one.
	Statements map[protocols.NodeID][]Posting
	Missing    []Posting
	// Reported are the halves that it has had booked.
	Reported []Posting
}

// Audit asks a bank for its books, and Statement is the answer.
type (
	Audit     struct{}
	Statement struct{ Postings []Posting }
)

// MissingPostingFound notes that the auditor has found that half of a transfer, the Value, is missing.
const MissingPostingFound protocols.NoteKind = "found-missing"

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

// compare looks for the other half of whatever a bank has booked.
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

// auditorRecipe describes the recipe.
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
