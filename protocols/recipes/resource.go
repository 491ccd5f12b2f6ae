package recipes

import (
	"time"

	"quorumlab/protocols"
)

// Write is the message by which a lock holder writes to a Resource.
type Write struct {
	// Token is the sender's fencing token.
	Token uint64
}

// Resource is a node that a distributed lock protects, such as a file server. If it checks fencing
// tokens, it rejects tokens below the highest it has seen, and syncs a new highest token to its
// disk before it accepts the write.
type Resource struct {
	// Fenced is true if the resource checks fencing tokens.
	Fenced bool
	// HighestToken is the highest token that the resource has seen. It survives a restart only if
	// the resource checks tokens.
	HighestToken uint64
	// Halted is true if the resource ignores all writes, because the highest token on its disk is
	// unreadable and so any token may be outdated.
	Halted bool
	// UnsyncedTokens holds the tokens of the writes that wait for an fsync, in order.
	UnsyncedTokens []uint64
	// Mark is the sequence number of the last disk write.
	Mark uint64
}

// Fence is the disk record in which a lock-protected resource keeps the highest fencing token that
// it has seen.
type Fence struct {
	// HighestToken is the highest token that the resource has seen.
	HighestToken uint64
}

// TokenRejected is the kind of event by which a lock-protected resource reports that it rejected a
// write with an outdated fencing token. The event's Term field holds the token.
const TokenRejected protocols.NoteKind = "token-rejected"

// resourceName identifies the resource that a distributed lock protects, in the events that tell
// the invariant checkers which writes the resource accepted or rejected.
const resourceName = "resource"

// Step handles one event at the simulated resource, such as a storage server, that a distributed
// lock protects. The resource accepts writes from lock holders. If it is configured to check
// fencing tokens, it rejects a write with an outdated token, and fsyncs a new highest token before
// it accepts the write.
func (r *Resource) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		fence, _ := e.Disk.Meta.(Fence)
		r.HighestToken = fence.HighestToken
		r.Halted = r.Fenced && e.Disk.MetaDamaged
		if r.Halted {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: e.Disk.DescribeDamage()})
		}
	case protocols.Persisted:
		for uint64(len(r.UnsyncedTokens)) > r.Mark-e.Mark {
			r.accept(r.UnsyncedTokens[0], out)
			r.UnsyncedTokens = r.UnsyncedTokens[1:]
		}
	case protocols.Received:
		write, ok := e.Message.(Write)
		switch {
		case !ok || r.Halted:
		case r.Fenced && write.Token < r.HighestToken:
			out.Note(protocols.Note{Kind: TokenRejected, Text: resourceName, Term: write.Token})
		case r.Fenced && (write.Token > r.HighestToken || len(r.UnsyncedTokens) > 0):
			r.Mark++
			r.HighestToken = write.Token
			r.UnsyncedTokens = append(r.UnsyncedTokens, write.Token)
			out.Persist(r.Mark, protocols.SetMeta{Meta: Fence{r.HighestToken}})
		default:
			r.HighestToken = max(r.HighestToken, write.Token)
			r.accept(write.Token, out)
		}
	}
}

// accept reports to the invariant checkers that this lock-protected resource has accepted a write
// with the given fencing token.
func (r *Resource) accept(token uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.TokenAccepted, Text: resourceName, Term: token})
}

// resourceRecipe defines the kind of simulated node that scenarios call "resource". Such a node
// stands for a shared service that only the holder of a distributed lock should use. It may check
// fencing tokens to reject former holders.
func resourceRecipe() Recipe {
	return Recipe{
		Name: "resource", Standalone: true, Summary: "is what a lock protects, outside the service",
		Parameters:    []protocols.Parameter{{Name: "fence", Default: "on", Choices: []string{"on", "off"}, Help: "whether resources refuse tokens below the highest they have accepted"}},
		SummaryFields: []string{"highest token=HighestToken"},
		Types:         protocols.Types{"recipes.Resource": (*Resource)(nil), "recipes.Fence": Fence{}}, Notes: []protocols.NoteKind{protocols.TokenAccepted, TokenRejected},
		New: func(p *Environment) protocols.Node { return &Resource{Fenced: p.Parameters["fence"] == "on"} },
	}
}
