package resource

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// ID names a transaction: who coordinates it in the upper 16 bits, a count in
// the lower 48. 0 names none. It is the Slot of notes and the Key of timers.
type ID uint64

const countBits = 48

// NewID puts an ID together.
func NewID(coordinator protocols.NodeID, count uint64) ID {
	if count == 0 || count >= 1<<countBits {
		panic(fmt.Sprintf("resource: a transaction's count is %d", count))
	}
	return ID(uint64(coordinator)<<countBits | count)
}

// Coordinator returns who began the transaction.
func (id ID) Coordinator() protocols.NodeID { return protocols.NodeID(id >> countBits) }

// Count returns its number among those that its coordinator began, from 1.
func (id ID) Count() uint64 { return uint64(id) & (1<<countBits - 1) }

// String shows the two parts, as in 3.17.
func (id ID) String() string { return fmt.Sprintf("%d.%d", id.Coordinator(), id.Count()) }

// Vote is a participant's vote on a transaction.
type Vote string

// The votes. A participant that votes ReadOnly is done with the transaction:
// either decision is right for it.
const (
	Yes      Vote = notes.VoteYes
	No       Vote = notes.VoteNo
	ReadOnly Vote = notes.VoteReadOnly
)

// Decision is a transaction's fate.
type Decision string

// The decisions.
const (
	Undecided Decision = ""
	Commit    Decision = notes.Commit
	Abort     Decision = notes.Abort
)

// Request is one participant's part of a transaction, as requested.
type Request struct {
	Transaction ID
	// Begun is the coordinator's clock reading when it began.
	Begun time.Duration
	// Client and Number are those of the client's request.
	Client protocols.ClientID
	Number uint64
	// Participants are all that take part, in increasing order. Voters are those that may
	// vote YES, which a participant in doubt can ask: the others only read, and forget.
	Participants, Voters []protocols.NodeID
	// Commands is the part that this participant owns the keys of.
	Commands []kv.Command
	// Conditional: a failed condition aborts the transaction. It is false for a command
	// that is not a transaction, whose result then reports the failure.
	Conditional bool
}

// alone reports whether nobody else takes part.
func (r *Request) alone() bool { return len(r.Participants) == 1 }

// ReadsOnly reports whether the part changes nothing, whatever the keys hold.
func (r *Request) ReadsOnly() bool { return readsOnly(r.Commands) }

func readsOnly(commands []kv.Command) bool {
	return !slices.ContainsFunc(commands, func(c kv.Command) bool { return c.Op != kv.Get })
}

// Branch is a transaction's part at one participant, executed and not yet
// decided.
type Branch struct {
	Transaction ID
	Begun       time.Duration
	Client      protocols.ClientID
	Number      uint64
	// Participants and Voters are as in Request.
	Participants, Voters []protocols.NodeID
	// Shared and Exclusive are the keys that it holds locks of.
	Shared, Exclusive []string
	// Images holds what it changes.
	Images []Image
	// Results are those of its commands.
	Results []kv.Result
	// Prepared: the participant may no longer abort it by itself. On disk it
	// is true.
	Prepared bool
}

// before orders transactions by their age, for wait-die.
func before(a time.Duration, x ID, b time.Duration, y ID) bool {
	return cmp.Or(cmp.Compare(a, b), cmp.Compare(x.Count(), y.Count()), cmp.Compare(x, y)) < 0
}

// Image is a key's value before and after: undo and redo.
type Image struct {
	Key           string
	Before, After Value
}

// Value is what a key holds; the zero Value is nothing.
type Value struct {
	Text    string
	Present bool
}

// Session is the answer to a client's last request that was carried out here.
type Session struct {
	Number      uint64
	Transaction ID
	Begun       time.Duration
	Results     []kv.Result
	// Refusal is why it was refused for good, "" if it was not.
	Refusal string
}

// Prepared is the record that is forced before a YES: all that is needed to
// commit or abort the branch after a crash, and whom to ask.
type Prepared struct{ Branch Branch }

// Resolved is the record that a branch was committed or aborted.
type Resolved struct {
	Transaction ID
	Decision    Decision
	// Heuristic: the participant decided on its own.
	Heuristic bool
}

// Finished is the record of a transaction that this node alone took part in: it
// is prepared and committed at once, or refused for good.
type Finished struct {
	Branch  Branch
	Refusal string
}

// Reservation is the record that transactions may have counts below UpTo.
type Reservation struct{ UpTo uint64 }

// Snapshot stands for the log up to the record with index Through.
type Snapshot struct {
	Through  uint64
	Values   map[string]string
	Sessions map[protocols.ClientID]Session
	// Ended and Forgotten are as in Store.
	Ended     []kv.Ended
	Forgotten protocols.ClientID
	Branches  []Branch // prepared ones, by ID
	Over      map[ID]Decision
	// Watermarks are as in Store.
	Watermarks map[protocols.NodeID]uint64
	Reserved   uint64
	// Protocol is what the protocol itself adds: its coordinator's table.
	Protocol protocols.Record
}

// Types returns a zero value of every type of this package that protocols put
// where the contract says Record, and of what they hold.
func Types() protocols.Types {
	return kv.Types().With(protocols.Types{
		"resource.Prepared":    Prepared{},
		"resource.Resolved":    Resolved{},
		"resource.Finished":    Finished{},
		"resource.Reservation": Reservation{},
		"resource.Snapshot":    Snapshot{},
		"notes.TxnInfo":        notes.TxnInfo{},
		"notes.BlockedRequest": notes.BlockedRequest{},
	})
}
