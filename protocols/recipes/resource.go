package recipes

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// Write is what the holder of a lock does to a resource.
type Write struct{ Token uint64 }

// Resource is what a lock protects: a file server, an account, a printer. It is outside the service.
// If it is fenced, it refuses tokens below the highest that it has seen, and it writes that one to its
// disk before it accepts it.
type Resource struct {
	Fenced       bool
	HighestToken uint64
	// UnsyncedTokens are the tokens being written to disk, one write each. Mark is the last write's mark.
	UnsyncedTokens []uint64
	Mark           uint64
}

// Fence is what it has on its disk.
type Fence struct{ HighestToken uint64 }

// TokenRejected notes that a resource rejected a token.
const TokenRejected protocols.NoteKind = "token-rejected"

const resourceName = "resource"

// Step implements protocols.Node.
func (r *Resource) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		fence, _ := e.Disk.Meta.(Fence)
		r.HighestToken = fence.HighestToken
	case protocols.Persisted:
		for uint64(len(r.UnsyncedTokens)) > r.Mark-e.Mark {
			r.accept(r.UnsyncedTokens[0], out)
			r.UnsyncedTokens = r.UnsyncedTokens[1:]
		}
	case protocols.Received:
		write, ok := e.Message.(Write)
		switch {
		case !ok:
		case r.Fenced && write.Token < r.HighestToken:
			out.Note(protocols.Note{Kind: TokenRejected, Text: resourceName, Term: write.Token})
		case r.Fenced && (write.Token > r.HighestToken || len(r.UnsyncedTokens) > 0):
			r.Mark++
			r.HighestToken = write.Token
			r.UnsyncedTokens = append(r.UnsyncedTokens, write.Token)
			out.Persist(r.Mark, protocols.SetMeta{Meta: Fence{r.HighestToken}})
		default:
			r.accept(write.Token, out)
		}
	}
}

func (r *Resource) accept(token uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: notes.TokenAccepted, Text: resourceName, Term: token})
}

// resourceRecipe describes the recipe.
func resourceRecipe() Recipe {
	return Recipe{
		Name: "resource", Standalone: true, Summary: "is what a lock protects, outside the service",
		Parameters:    []protocols.Parameter{{Name: "fence", Default: "on", Choices: []string{"on", "off"}, Help: "whether resources refuse tokens below the highest they have accepted"}},
		SummaryFields: []string{"highest token=HighestToken"},
		Types:         protocols.Types{"recipes.Resource": (*Resource)(nil), "recipes.Fence": Fence{}}, Notes: []protocols.NoteKind{notes.TokenAccepted, TokenRejected},
		New: func(p *Environment) protocols.Node { return &Resource{Fenced: p.Parameters["fence"] == "on"} },
	}
}
