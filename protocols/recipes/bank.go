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
	Self     protocols.NodeID
	Guarded  bool
	Balances map[string]int64
	// Postings are all the postings it knows, in the order it heard of them.
	Postings []Posting
	// Queue holds its orders. If Writing, the first is being written to disk, as Mark.
	Queue   []Order
	Writing bool
	Mark    uint64
	// Patience is how long it waits for another bank, or the Broker if that is not 0, to take what is in the outbox.
	Patience time.Duration
	Broker   protocols.NodeID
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
	// Other is the account that gets the opposite amount, at the bank Beyond.
	Other  string
	Beyond protocols.NodeID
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
	case Held:
		id = "narrate.posting.reserved"
	case Void:
		id = "narrate.posting.cancelled"
	}
	return i18n.New(id, "Amount", fmt.Sprintf("%+d", p.Amount), "Account", p.Account, "Transfer", fmt.Sprint(p.Transfer))
}

// PostingState is a posting's progress.
type PostingState uint8

// The states, in their order.
const (
	Unknown   PostingState = iota
	Held                   // the amount is reserved
	Booked                 // the balance has changed
	Delivered              // so has the other one, by way of the outbox
	Void                   // the posting was cancelled, or taken back
)

// String returns the word for a state.
func (s PostingState) String() string {
	return display.Enum(uint8(s), "unknown", "held", "booked", "delivered", "void")
}

// Order asks a bank to bring a posting to its State. Presumed is the state the requester
// assumes it is in; an unguarded bank believes that. From receives the answer, an Obeyed.
type Order struct {
	Posting
	Presumed PostingState
	From     protocols.NodeID
}

// Obeyed answers an Order.
type Obeyed struct {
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
		b.carryOut(out)
	case protocols.TimerFired:
		b.relay(out)
	case protocols.Received:
		switch m := e.Message.(type) {
		case Order:
			m.From = e.From
			b.Queue = append(b.Queue, m)
		case Obeyed: // by the other bank, or the broker
			if at := b.find(m.Transfer, m.Account, true); at >= 0 && b.Postings[at].State == Booked {
				b.Queue = append(b.Queue, Order{Posting: b.Postings[at].at(Delivered), Presumed: Booked})
			}
		case Audit:
			out.Send(e.From, Statement{slices.Clone(b.Postings)})
		}
	}
	b.next(out)
}

// boot reads the journal. Its last line may have been written without the bank's knowledge, so it is noted again.
func (b *Bank) boot(disk *protocols.Disk, out *protocols.Effects) {
	if disk.Serial != 0 || disk.DescribeDamage() != "" {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the bank has lost its journal"})
		b.Writing = true // for good
		return
	}
	for i, record := range disk.Log {
		if b.take(record.(Posting)); i == len(disk.Log)-1 {
			note(record.(Posting), out)
		}
	}
	b.relay(out)
}

// take changes a posting, and the balance with it.
func (b *Bank) take(p Posting) {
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
		return p.Transfer == transfer && (p.Account == account && !other || p.Other == account && other)
	})
}

// next handles the waiting orders, up to one that needs a write.
func (b *Bank) next(out *protocols.Effects) {
	for len(b.Queue) > 0 && !b.Writing {
		posting, refused := b.obey(&b.Queue[0])
		if posting.State != Unknown {
			b.Writing, b.Queue[0].Posting = true, posting
			b.Mark++
			out.Persist(b.Mark, protocols.Append{Record: posting})
			return
		}
		b.answer(refused, out)
	}
}

// obey returns what is to be written to obey an order: nothing if it is refused, or was obeyed before.
func (b *Bank) obey(o *Order) (posting Posting, refused bool) {
	state, change := Unknown, int64(0)
	if at := b.find(o.Transfer, o.Account, false); at >= 0 {
		state, change = b.Postings[at].State, b.Postings[at].Change
	}
	if !b.Guarded {
		state = o.Presumed
	}
	switch {
	case b.Guarded && state == Void && o.State != Void:
		return Posting{}, true // too late
	case b.Guarded && o.State <= state:
		return Posting{}, false
	case state == Unknown && o.State != Void && b.free(o.Account)+min(o.Amount, 0) < 0:
		return Posting{}, true
	}
	if posting = o.Posting; o.State.booked() && !state.booked() {
		change += o.Amount
	} else if !o.State.booked() && state.booked() {
		change -= o.Amount
	}
	posting.Change = change
	return posting, false
}

func (s PostingState) booked() bool { return s == Booked || s == Delivered }

// at returns the posting in another state.
func (p Posting) at(state PostingState) Posting {
	p.State = state
	return p
}

// opposite returns the order to book the other part of a transfer that a bank has booked.
func (p Posting) opposite(at protocols.NodeID) Order {
	return Order{Posting: Posting{Transfer: p.Transfer, Account: p.Other, Amount: -p.Amount, Other: p.Account, Beyond: at, State: Booked}}
}

// free returns an account's unreserved amount.
func (b *Bank) free(account string) int64 {
	free := b.Balances[account]
	for _, p := range b.Postings {
		if p.State == Held && p.Account == account {
			free += min(p.Amount, 0)
		}
	}
	return free
}

// carryOut applies what is now on disk.
func (b *Bank) carryOut(out *protocols.Effects) {
	o := b.Queue[0]
	b.take(o.Posting)
	note(o.Posting, out)
	b.Writing = false
	b.answer(false, out)
	if o.State == Booked && o.Outbox {
		b.relay(out)
	}
}

// note reports what became of a posting.
func note(p Posting, out *protocols.Effects) {
	n := protocols.Note{Kind: notes.Decided, Slot: uint64(p.Transfer), Text: notes.Commit, Value: p}
	switch p.State {
	case Held:
		n.Kind, n.Text = notes.Voted, notes.VoteYes
	case Delivered:
		return
	case Void:
		n.Text = notes.Abort
	}
	out.Note(n)
}

// answer completes the first order.
func (b *Bank) answer(refused bool, out *protocols.Effects) {
	o := b.Queue[0]
	b.Queue = slices.Clone(b.Queue[1:])
	switch obeyed := (Obeyed{o.Transfer, o.Account, o.State, refused}); o.From {
	case 0:
	case b.Self:
		b.Step(0, protocols.Received{From: b.Self, Message: obeyed}, out)
	default:
		out.Send(o.From, obeyed)
	}
}

// relay sends what is in the outbox, until the other bank has it.
func (b *Bank) relay(out *protocols.Effects) {
	for _, p := range b.Postings {
		if !p.Outbox || p.State != Booked {
			continue
		}
		out.SetTimer(timerOutbox, b.Patience, b.Patience)
		if p.Beyond == b.Self && b.Broker == 0 { // it keeps both accounts
			b.Step(0, protocols.Received{From: b.Self, Message: p.opposite(b.Self)}, out)
		} else {
			post(b.Broker, p.Beyond, p.opposite(b.Self), out)
		}
	}
}

// Resource implements protocols.Participant.
func (b *Bank) Resource() commit.Resource { return b }

// Locked implements protocols.Resource.
func (b *Bank) Locked(transfer uint64) int { return len(b.held(transfer)) }

// held returns the reservations of a transfer.
func (b *Bank) held(transfer uint64) []Posting {
	return slices.DeleteFunc(slices.Clone(b.Postings), func(p Posting) bool { return p.State != Held || uint64(p.Transfer) != transfer })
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
	for _, p := range b.held(transfer) {
		sum += p.Amount
	}
	return sum
}

// accounts returns which bank keeps which account: accounts with an initial value are assigned
// round-robin, in name order.
func (p *Place) accounts() (banks map[string]protocols.NodeID, balances map[string]int64) {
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

// bank describes the recipe.
func bank() Recipe {
	return Recipe{
		Name: "bank", Alone: true, Summary: "keeps accounts: those in `initial` go to the banks in turn, in the order of their names",
		Parameters: []protocols.Parameter{{Name: "guards", Default: "on", Choices: []string{"on", "off"}, Help: "whether banks check what they already know of a transfer before they act on it"}},
		Glance:     []string{"balances=Balances"},
		Types: protocols.Types{
			"recipes.Bank":       (*Bank)(nil),
			"recipes.Posting":    Posting{},
			"recipes.Order":      Order{},
			"recipes.Obeyed":     Obeyed{},
			"recipes.Audit":      Audit{},
			"recipes.Statement":  Statement{},
			"recipes.BookedOnce": (*BookedOnce)(nil),
			"recipes.Settled":    (*Settled)(nil),
		},
		Invariants: append(protocols.StandardInvariants("ac1", "conservation"), settled()...),
		Notes:      []protocols.NoteKind{notes.Voted, notes.Decided},
		New: func(p *Place) protocols.Node {
			banks, balances := p.accounts()
			maps.DeleteFunc(balances, func(account string, _ int64) bool { return banks[account] != p.Self })
			return &Bank{Self: p.Self, Guarded: p.Parameters["guards"] == "on", Balances: balances, Patience: 3 * p.Tick, Broker: p.one("broker")}
		},
	}
}
