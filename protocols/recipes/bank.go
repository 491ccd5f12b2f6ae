package recipes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/display"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// Bank keeps some of the accounts on its disk, and no other database takes part in its
// transactions: a transfer's effect on one account is a Posting, which is local. A guarded
// bank checks what it knows of a transfer before acting. That makes repeated, late and
// empty requests harmless; a deduplicating consumer does the same.
type Bank struct {
	Self       protocols.NodeID
	Idempotent bool
	Balances   map[string]int64
	// Postings are all the postings it knows, in the order it heard of them.
	Postings []Posting
	// Queue holds its orders. If Writing, the first is being written to disk, as Mark.
	Queue   []PostingRequest
	Writing bool
	Mark    uint64
	// RetryInterval is how long it waits for another bank, or the Broker if that is not 0, to take what is in the outbox.
	RetryInterval time.Duration
	Broker        protocols.NodeID
}

// TransferID combines the client's number and its request number: a retried transfer keeps its ID.
type TransferID uint64

// String returns, for example, 1.2 for the second request of the first client.
func (id TransferID) String() string { return display.Slot(uint64(id)) }

// Posting is the part of a transfer that concerns one account.
type Posting struct {
	Transfer TransferID
	Account  string
	Amount   int64
	// OtherAccount is the account that gets the opposite amount, at the bank Beyond.
	OtherAccount string
	OtherBank    protocols.NodeID
	// Outbox says that this bank ensures that the other one books its part.
	Outbox bool
	State  PostingState
	// Change is how much the posting has changed the balance so far.
	Change int64
}

// DescribeAction returns what the bank did to bring the posting into its current state. The
// narrator uses it to describe a note that carries the posting.
func (p Posting) DescribeAction() i18n.Message {
	id := "narrate.posting.booked"
	switch p.State {
	case Reserved:
		id = "narrate.posting.reserved"
	case Cancelled:
		id = "narrate.posting.cancelled"
	}
	return i18n.New(id, "Amount", fmt.Sprintf("%+d", p.Amount), "Account", p.Account, "Transfer", fmt.Sprint(p.Transfer))
}

// PostingState is a posting's progress.
type PostingState uint8

// The states, in their order.
const (
	Unknown   PostingState = iota
	Reserved               // the amount is reserved
	Booked                 // the balance has changed
	Delivered              // so has the other one, by way of the outbox
	Cancelled              // the posting was cancelled, or taken back
)

// String returns the word for a state.
func (s PostingState) String() string {
	return display.Enum(uint8(s), "unknown", "reserved", "booked", "delivered", "cancelled")
}

// PostingRequest asks a bank to bring a posting to its State. Presumed is the state the requester
// assumes it is in; an unguarded bank believes that. From receives the answer, an Obeyed.
type PostingRequest struct {
	Posting
	AssumedState PostingState
	From         protocols.NodeID
}

// PostingResponse answers an Order.
type PostingResponse struct {
	Transfer TransferID
	Account  string
	State    PostingState
	Refused  bool
}

var timerOutbox = protocols.Timer{Name: "outbox"}

// Step implements protocols.Node.
func (b *Bank) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		b.boot(&e.Disk, out)
	case protocols.Persisted:
		b.onPersisted(out)
	case protocols.TimerFired:
		b.sendOutbox(out)
	case protocols.Received:
		switch m := e.Message.(type) {
		case PostingRequest:
			m.From = e.From
			b.Queue = append(b.Queue, m)
		case PostingResponse: // by the other bank, or the broker
			if at := b.find(m.Transfer, m.Account, true); at >= 0 && b.Postings[at].State == Booked {
				b.Queue = append(b.Queue, PostingRequest{Posting: b.Postings[at].withState(Delivered), AssumedState: Booked})
			}
		case Audit:
			out.Send(e.From, Statement{slices.Clone(b.Postings)})
		}
	}
	b.processQueue(out)
}

// boot reads the journal. Its last line may have been written without the bank's knowledge, so it is noted again.
func (b *Bank) boot(disk *protocols.Disk, out *protocols.Effects) {
	if disk.Serial != 0 || disk.DescribeDamage() != "" {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the bank has lost its journal"})
		b.Writing = true // for good
		return
	}
	for i, record := range disk.Log {
		if b.apply(record.(Posting)); i == len(disk.Log)-1 {
			notePosting(record.(Posting), out)
		}
	}
	b.sendOutbox(out)
}

// apply changes a posting, and the balance with it.
func (b *Bank) apply(p Posting) {
	at := b.find(p.Transfer, p.Account, false)
	if at < 0 {
		at = len(b.Postings)
		b.Postings = append(b.Postings, Posting{})
	}
	b.Balances[p.Account] += p.Change - b.Postings[at].Change
	b.Postings[at] = p
}

// find returns the index of a posting, -1 if there is none. Other says that the account is not its own.
func (b *Bank) find(transfer TransferID, account string, other bool) int {
	return slices.IndexFunc(b.Postings, func(p Posting) bool {
		return p.Transfer == transfer && (p.Account == account && !other || p.OtherAccount == account && other)
	})
}

// processQueue handles the waiting orders, up to one that needs a write.
func (b *Bank) processQueue(out *protocols.Effects) {
	for len(b.Queue) > 0 && !b.Writing {
		posting, refused := b.evaluate(&b.Queue[0])
		if posting.State != Unknown {
			b.Writing, b.Queue[0].Posting = true, posting
			b.Mark++
			out.Persist(b.Mark, protocols.Append{Record: posting})
			return
		}
		b.respond(refused, out)
	}
}

// evaluate returns what is to be written to obey an order: nothing if it is refused, or was obeyed before.
func (b *Bank) evaluate(o *PostingRequest) (posting Posting, refused bool) {
	state, change := Unknown, int64(0)
	if at := b.find(o.Transfer, o.Account, false); at >= 0 {
		state, change = b.Postings[at].State, b.Postings[at].Change
	}
	if !b.Idempotent {
		state = o.AssumedState
	}
	switch {
	case b.Idempotent && state == Cancelled && o.State != Cancelled:
		return Posting{}, true // too late
	case b.Idempotent && o.State <= state:
		return Posting{}, false
	case state == Unknown && o.State != Cancelled && b.availableBalance(o.Account)+min(o.Amount, 0) < 0:
		return Posting{}, true
	}
	if posting = o.Posting; o.State.isBooked() && !state.isBooked() {
		change += o.Amount
	} else if !o.State.isBooked() && state.isBooked() {
		change -= o.Amount
	}
	posting.Change = change
	return posting, false
}

func (s PostingState) isBooked() bool { return s == Booked || s == Delivered }

// withState returns the posting in another state.
func (p Posting) withState(state PostingState) Posting {
	p.State = state
	return p
}

// counterRequest returns the order to book the other part of a transfer that a bank has booked.
func (p Posting) counterRequest(at protocols.NodeID) PostingRequest {
	return PostingRequest{Posting: Posting{Transfer: p.Transfer, Account: p.OtherAccount, Amount: -p.Amount, OtherAccount: p.Account, OtherBank: at, State: Booked}}
}

// availableBalance returns an account's unreserved amount.
func (b *Bank) availableBalance(account string) int64 {
	free := b.Balances[account]
	for _, p := range b.Postings {
		if p.State == Reserved && p.Account == account {
			free += min(p.Amount, 0)
		}
	}
	return free
}

// onPersisted applies what is now on disk.
func (b *Bank) onPersisted(out *protocols.Effects) {
	o := b.Queue[0]
	b.apply(o.Posting)
	notePosting(o.Posting, out)
	b.Writing = false
	b.respond(false, out)
	if o.State == Booked && o.Outbox {
		b.sendOutbox(out)
	}
}

// notePosting reports what became of a posting.
func notePosting(p Posting, out *protocols.Effects) {
	n := protocols.Note{Kind: notes.Decided, Slot: uint64(p.Transfer), Text: notes.Commit, Value: p}
	switch p.State {
	case Reserved:
		n.Kind, n.Text = notes.Voted, notes.VoteYes
	case Delivered:
		return
	case Cancelled:
		n.Text = notes.Abort
	}
	out.Note(n)
}

// respond completes the first order.
func (b *Bank) respond(refused bool, out *protocols.Effects) {
	o := b.Queue[0]
	b.Queue = slices.Clone(b.Queue[1:])
	switch obeyed := (PostingResponse{o.Transfer, o.Account, o.State, refused}); o.From {
	case 0:
	case b.Self:
		b.Step(0, protocols.Received{From: b.Self, Message: obeyed}, out)
	default:
		out.Send(o.From, obeyed)
	}
}

// sendOutbox sends what is in the outbox, until the other bank has it.
func (b *Bank) sendOutbox(out *protocols.Effects) {
	for _, p := range b.Postings {
		if !p.Outbox || p.State != Booked {
			continue
		}
		out.SetTimer(timerOutbox, b.RetryInterval, b.RetryInterval)
		if p.OtherBank == b.Self && b.Broker == 0 { // it keeps both accounts
			b.Step(0, protocols.Received{From: b.Self, Message: p.counterRequest(b.Self)}, out)
		} else {
			sendPosting(b.Broker, p.OtherBank, p.counterRequest(b.Self), out)
		}
	}
}

// Resource implements protocols.Participant.
func (b *Bank) Resource() commit.Resource { return b }

// Locked implements protocols.Resource.
func (b *Bank) Locked(transfer uint64) int { return len(b.reservations(transfer)) }

// reservations returns the reservations of a transfer.
func (b *Bank) reservations(transfer uint64) []Posting {
	return slices.DeleteFunc(slices.Clone(b.Postings), func(p Posting) bool { return p.State != Reserved || uint64(p.Transfer) != transfer })
}

// Balance implements protocols.Resource.
func (b *Bank) Balance() (sum int64) {
	for _, account := range slices.Sorted(maps.Keys(b.Balances)) {
		sum += b.Balances[account]
	}
	return sum
}

// Pending implements protocols.Resource.
func (b *Bank) Pending(transfer uint64) (sum int64) {
	for _, p := range b.reservations(transfer) {
		sum += p.Amount
	}
	return sum
}

// accounts returns which bank keeps which account: accounts with an initial value are assigned
// round-robin, in name order.
func (p *Environment) accounts() (banks map[string]protocols.NodeID, balances map[string]int64) {
	banks, balances = map[string]protocols.NodeID{}, map[string]int64{}
	store, ok := p.Machine.(*kv.KV)
	if all := p.Applications["bank"]; ok && len(all) > 0 {
		for i, account := range slices.Sorted(maps.Keys(store.Values)) {
			banks[account] = all[i%len(all)]
			balances[account], _ = strconv.ParseInt(store.Values[account], 10, 64)
		}
	}
	return banks, balances
}

// bankRecipe describes the recipe.
func bankRecipe() Recipe {
	return Recipe{
		Name: "bank", Standalone: true, Summary: "keeps accounts: those in `initial` go to the banks in turn, in the order of their names",
		Parameters:    []protocols.Parameter{{Name: "guards", Default: "on", Choices: []string{"on", "off"}, Help: "whether banks check what they already know of a transfer before they act on it"}},
		SummaryFields: []string{"balances=Balances"},
		Types: protocols.Types{
			"recipes.Bank":       (*Bank)(nil),
			"recipes.Posting":    Posting{},
			"recipes.PostingRequest":      PostingRequest{},
			"recipes.PostingResponse":     PostingResponse{},
			"recipes.Audit":      Audit{},
			"recipes.Statement":  Statement{},
			"recipes.BookedOnceWatcher": (*BookedOnceWatcher)(nil),
			"recipes.SettlementWatcher":    (*SettlementWatcher)(nil),
		},
		Invariants: append(protocols.StandardInvariants("ac1", "conservation"), transferInvariants()...),
		Notes:      []protocols.NoteKind{notes.Voted, notes.Decided},
		New: func(p *Environment) protocols.Node {
			banks, balances := p.accounts()
			maps.DeleteFunc(balances, func(account string, _ int64) bool { return banks[account] != p.Self })
			return &Bank{Self: p.Self, Idempotent: p.Parameters["guards"] == "on", Balances: balances, RetryInterval: 3 * p.Tick, Broker: p.firstNode("broker")}
		},
	}
}
