package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Auditor periodically compares the banks' books and has the missing half of a transfer booked. A
// half that is missing once may be in flight, so it waits until it finds it missing again.
type Auditor struct {
	Banks []protocols.NodeID
	Every time.Duration
	// Books are what the banks have shown in this round, Missing the halves that were not there in the last one.
	Books   map[protocols.NodeID][]Posting
	Missing []Posting
	// Found are the halves that it has had booked.
	Found []Posting
}

// Audit asks a bank for its books, and Statement is the answer.
type (
	Audit     struct{}
	Statement struct{ Postings []Posting }
)

// Found notes that the auditor has found that half of a transfer, the Value, is missing.
const Found protocols.NoteKind = "found-missing"

var timerAudit = protocols.Timer{Name: "audit"}

// Step implements protocols.Node.
func (a *Auditor) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		out.SetTimer(timerAudit, a.Every, a.Every)
	case protocols.TimerFired:
		a.Books = map[protocols.NodeID][]Posting{}
		for _, bank := range a.Banks {
			out.Send(bank, Audit{})
		}
		out.SetTimer(timerAudit, a.Every, a.Every)
	case protocols.Received:
		if m, ok := e.Message.(Statement); ok && a.Books != nil {
			if a.Books[e.From] = m.Postings; len(a.Books) == len(a.Banks) {
				a.compare(out)
				a.Books = nil
			}
		}
	}
}

// compare looks for the other half of whatever a bank has booked.
func (a *Auditor) compare(out *protocols.Effects) {
	var missing []Posting
	for _, bank := range a.Banks {
		for _, p := range a.Books[bank] {
			half := p.opposite(bank)
			booked := func(other Posting) bool {
				return other.Transfer == half.Transfer && other.Account == half.Account && other.State.booked()
			}
			if !p.State.booked() || slices.ContainsFunc(a.Books[p.Beyond], booked) {
				continue
			}
			missing = append(missing, half.Posting)
			if !slices.Contains(a.Missing, half.Posting) {
				continue
			}
			if !slices.Contains(a.Found, half.Posting) {
				a.Found = append(a.Found, half.Posting)
				out.Note(protocols.Note{Kind: Found, Slot: uint64(p.Transfer), Value: half.Posting})
			}
			out.Send(p.Beyond, half)
		}
	}
	a.Missing = missing
}

// auditor describes the recipe.
func auditor() Recipe {
	return Recipe{
		Name: "auditor", Alone: true, Summary: "compares the books of the banks, and books what is missing",
		Parameters: []protocols.Parameter{{Name: "audit", Default: "10", Help: "ticks between two audits"}},
		Types:      protocols.Types{"recipes.Auditor": (*Auditor)(nil)}, Notes: []protocols.NoteKind{Found},
		New: func(p *Place) protocols.Node {
			return &Auditor{Banks: p.Applications["bank"], Every: p.Ticks("audit", 1)}
		},
	}
}
