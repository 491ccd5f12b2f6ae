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
	Fenced  bool
	Highest uint64
	// Writing are the tokens being written to disk, one write each. Mark is the last write's mark.
	Writing []uint64
	Mark    uint64
}

// Fence is what it has on its disk.
type Fence struct{ Highest uint64 }

// Refused notes that a resource rejected a token.
const Refused protocols.NoteKind = "refused"

const resourceName = "resource"

// Step implements protocols.Node.
func (r *Resource) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		fence, _ := e.Disk.Meta.(Fence)
		r.Highest = fence.Highest
	case protocols.Persisted:
		for uint64(len(r.Writing)) > r.Mark-e.Mark {
			r.admit(r.Writing[0], out)
			r.Writing = r.Writing[1:]
		}
	case protocols.Received:
		write, ok := e.Message.(Write)
		switch {
		case !ok:
		case r.Fenced && write.Token < r.Highest:
			out.Note(protocols.Note{Kind: Refused, Text: resourceName, Term: write.Token})
		case r.Fenced && (write.Token > r.Highest || len(r.Writing) > 0):
			r.Mark++
			r.Highest = write.Token
			r.Writing = append(r.Writing, write.Token)
			out.Persist(r.Mark, protocols.SetMeta{Meta: Fence{r.Highest}})
		default:
			r.admit(write.Token, out)
		}
	}
}

func (r *Resource) admit(token uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: notes.TokenAccepted, Text: resourceName, Term: token})
}

// resource describes the recipe.
func resource() Recipe {
	return Recipe{
		Name: "resource", Alone: true, Summary: "is what a lock protects, outside the service",
		Parameters: []protocols.Parameter{{Name: "fence", Default: "on", Choices: []string{"on", "off"}, Help: "whether resources refuse tokens below the highest they have accepted"}},
		Glance:     []string{"highest token=Highest"},
		Types:      protocols.Types{"recipes.Resource": (*Resource)(nil), "recipes.Fence": Fence{}}, Notes: []protocols.NoteKind{notes.TokenAccepted, Refused},
		New: func(p *Place) protocols.Node { return &Resource{Fenced: p.Parameters["fence"] == "on"} },
	}
}
