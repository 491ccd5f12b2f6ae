package recipes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// Bank is a node that stores some accounts on its own disk, and takes part in no distributed
// transaction. It executes each debit or credit of a money transfer as a separate local
// transaction.
type Bank struct {
	// Self is the bank's node ID.
	Self protocols.NodeID
	// Idempotent is true if the bank checks the recorded state of a debit or credit before it acts,
	// like a deduplicating consumer. Duplicate, late and reordered requests are then harmless.
	Idempotent bool
	// Balances holds the balance of each account.
	Balances map[string]int64
	// Postings holds the latest state of every debit and credit, in the order in which they were
	// first requested.
	Postings []Posting
	// Queue holds the requests that have no response yet, in order.
	Queue []PostingRequest
	// Writing is true while the first request in Queue waits for an fsync.
	Writing bool
	// Mark is the sequence number of the last disk write.
	Mark uint64
	// RetryInterval is how often the bank resends the unacknowledged messages in its transactional
	// outbox.
	RetryInterval time.Duration
	// Broker is the message broker through which the bank sends its outbox messages, or 0 to send
	// them directly.
	Broker protocols.NodeID
}

// TransferID identifies a money transfer by its client, its request number and its teller, so a retry at that teller has the same ID.
type TransferID uint64

// String formats the ID as client.request, such as "1.2" for the first client's second request.
func (id TransferID) String() string { return display.Slot(uint64(id)) }

// Posting is the debit or credit that a transfer makes to one account.
type Posting struct {
	// Transfer identifies the transfer.
	Transfer TransferID
	// Account is the account to change.
	Account string
	// Amount is added to the balance. It is negative for a debit.
	Amount int64
	// OtherAccount is the account that gets the opposite amount.
	OtherAccount string
	// OtherBank is the bank that stores OtherAccount.
	OtherBank protocols.NodeID
	// Outbox is true if this bank must itself send the other half of the transfer to OtherBank,
	// through a transactional outbox.
	Outbox bool
	// State is the posting's progress.
	State PostingState
	// Change is how much the posting has changed the balance so far.
	Change int64
}

// DescribeAction returns a sentence for the user that says whether the bank has reserved, applied
// or cancelled this debit or credit.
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

// PostingState says how far a debit or credit to an account has progressed, for example whether it
// is reserved, applied or cancelled.
type PostingState uint8

// These are the states of a posting, the debit or credit that a transfer makes to one account. An
// idempotent bank only moves a posting to a later state.
const (
	Unknown  PostingState = iota // The bank has no record of the posting.
	Reserved                     // The amount is reserved, but the balance is unchanged.
	Booked                       // The balance has changed.
	// Delivered means that the balance has changed, and that the other bank or the message broker
	// has acknowledged this bank's message about the transfer (transactional outbox).
	Delivered
	Cancelled // The posting was cancelled or compensated.
)

// String names this state of a debit or credit, such as "reserved" or "cancelled".
func (s PostingState) String() string {
	return display.Enum(uint8(s), "unknown", "reserved", "booked", "delivered", "cancelled")
}

// PostingRequest asks a bank to reserve, apply or cancel a posting: the debit or credit that a
// transfer makes to one account.
type PostingRequest struct {
	// Posting is the posting, with the requested State.
	Posting
	// AssumedState is the state that the sender assumes the debit or credit to have now. A bank
	// that is not idempotent uses it instead of its own record.
	AssumedState PostingState
	// From is the node that gets the PostingResponse, or 0 if none does.
	From protocols.NodeID
}

// PostingResponse is a bank's or a message broker's response to a request to reserve, apply or
// cancel a debit or credit.
type PostingResponse struct {
	// Transfer identifies the transfer.
	Transfer TransferID
	// Account is the account that the request debits or credits.
	Account string
	// State is the state, such as reserved or cancelled, into which the request asked to put the
	// debit or credit.
	State PostingState
	// Refused is true if the account has insufficient funds, or if the debit or credit was already
	// cancelled.
	Refused bool
}

// timerOutbox fires when a Bank must resend the unacknowledged debits and credits that its
// transactional outbox holds for other banks.
var timerOutbox = protocols.Timer{Name: "outbox"}

// Step handles one event. The bank queues requests to debit or credit an account, and answers each
// once its change is synced to disk. It also answers audits, and resends the messages in its
// outbox.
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
		case PostingResponse: // The other bank or the broker acknowledges an outbox message.
			if at := b.find(m.Transfer, m.Account, true); at >= 0 && b.Postings[at].Outbox && b.Postings[at].State == Booked {
				b.Queue = append(b.Queue, PostingRequest{Posting: b.Postings[at].withState(Delivered), AssumedState: Booked})
			}
		case Audit:
			out.Send(e.From, Statement{slices.Clone(b.Postings)})
		}
	}
	b.processQueue(out)
}

// boot rebuilds the bank's accounts from the log on its disk, or halts the bank if that log is
// lost. It also reports the last log record to the invariant checkers, because the bank may have
// crashed after syncing that record and before reporting it.
func (b *Bank) boot(disk *protocols.Disk, out *protocols.Effects) {
	if hasLostData(disk) {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the bank has lost its journal"})
		b.Writing = true // This blocks the queue for good.
		return
	}
	for i, record := range disk.Log {
		b.apply(record.(Posting))
		if i == len(disk.Log)-1 {
			notePosting(record.(Posting), out)
		}
	}
	b.sendOutbox(out)
}

func hasLostData(disk *protocols.Disk) bool { return disk.Serial != 0 || disk.DescribeDamage() != "" }

// apply stores the new state of a debit or credit, and adjusts the account's balance to match.
func (b *Bank) apply(p Posting) {
	at := b.find(p.Transfer, p.Account, false)
	if at < 0 {
		at = len(b.Postings)
		b.Postings = append(b.Postings, Posting{})
	}
	b.Balances[p.Account] += p.Change - b.Postings[at].Change
	b.Postings[at] = p
}

// find returns the index in b.Postings of the debit or credit that the given transfer makes to the
// given account, or -1 if there is none. If isCounterparty is true, the account is instead matched
// against the other side of each entry: the payee of a debit or the payer of a credit.
func (b *Bank) find(transfer TransferID, account string, isCounterparty bool) int {
	return slices.IndexFunc(b.Postings, func(p Posting) bool {
		return p.Transfer == transfer && (p.Account == account && !isCounterparty || p.OtherAccount == account && isCounterparty)
	})
}

// processQueue responds to queued requests until it reaches one that needs a disk write, and starts
// that write.
func (b *Bank) processQueue(out *protocols.Effects) {
	for len(b.Queue) > 0 && !b.Writing {
		posting, refused := b.evaluate(&b.Queue[0])
		if posting.State != Unknown {
			b.Writing = true
			b.Queue[0].Posting = posting
			b.Mark++
			out.Persist(b.Mark, protocols.Append{Record: posting})
			return
		}
		b.respond(refused, out)
	}
}

// evaluate decides how the bank handles a request to reserve, apply or cancel a debit or credit. It
// returns the record to write to the bank's log, or the zero Posting if the request is a duplicate
// or is refused. refused is true if the funds are insufficient or the debit or credit was already
// cancelled.
func (b *Bank) evaluate(request *PostingRequest) (posting Posting, refused bool) {
	state := Unknown
	change := int64(0)
	if at := b.find(request.Transfer, request.Account, false); at >= 0 {
		state = b.Postings[at].State
		change = b.Postings[at].Change
	}
	if !b.Idempotent {
		state = request.AssumedState
	}
	switch {
	case b.Idempotent && state == Cancelled && request.State != Cancelled:
		return Posting{}, true // The cancellation arrived first.
	case b.Idempotent && request.State <= state:
		return Posting{}, false
	case state == Unknown && request.State != Cancelled && b.availableBalance(request.Account)+min(request.Amount, 0) < 0:
		return Posting{}, true
	}
	posting = request.Posting
	if request.State.isBooked() && !state.isBooked() {
		change += request.Amount
	} else if !request.State.isBooked() && state.isBooked() {
		change -= request.Amount
	}
	posting.Change = change
	return posting, false
}

// isBooked reports whether a debit or credit in this state has changed the account's balance.
func (s PostingState) isBooked() bool { return s == Booked || s == Delivered }

// withState returns a copy of the debit or credit with the given state, such as reserved or
// cancelled.
func (p Posting) withState(state PostingState) Posting {
	p.State = state
	return p
}

// counterRequest returns the request that applies the other half of a transfer: the credit if p is
// the debit, and vice versa. ownBank is the bank that stores p.Account.
func (p Posting) counterRequest(ownBank protocols.NodeID) PostingRequest {
	return PostingRequest{Transfer: p.Transfer, Account: p.OtherAccount, Amount: -p.Amount, OtherAccount: p.Account, OtherBank: ownBank, State: Booked}
}

// availableBalance returns an account's balance minus its reserved debits.
func (b *Bank) availableBalance(account string) int64 {
	free := b.Balances[account]
	for _, p := range b.Postings {
		if p.State == Reserved && p.Account == account {
			free += min(p.Amount, 0)
		}
	}
	return free
}

// onPersisted applies the debit or credit whose journal record has just been synced, and responds
// to its request.
func (b *Bank) onPersisted(out *protocols.Effects) {
	request := b.Queue[0]
	b.apply(request.Posting)
	notePosting(request.Posting, out)
	b.Writing = false
	b.respond(false, out)
	if request.State == Booked && request.Outbox {
		b.sendOutbox(out)
	}
}

// notePosting reports the new state of a debit or credit to the checkers, in the terms of atomic
// commit: a yes vote if the amount is reserved, a commit if it is applied, and an abort if it is
// cancelled.
func notePosting(p Posting, out *protocols.Effects) {
	n := protocols.Note{Kind: protocols.Decided, Slot: uint64(p.Transfer), Text: protocols.Commit, Value: p}
	switch p.State {
	case Reserved:
		n.Kind = protocols.Voted
		n.Text = protocols.VoteYes
	case Delivered:
		return
	case Cancelled:
		n.Text = protocols.Abort
	}
	out.Note(n)
}

// respond removes the oldest request for a debit or credit from the bank's queue, and tells its
// sender whether it was refused.
func (b *Bank) respond(refused bool, out *protocols.Effects) {
	request := b.Queue[0]
	b.Queue = slices.Clone(b.Queue[1:])
	response := (PostingResponse{request.Transfer, request.Account, request.State, refused})
	switch request.From {
	case 0:
	case b.Self:
		b.Step(0, protocols.Received{From: b.Self, Message: response}, out)
	default:
		out.Send(request.From, response)
	}
}

// sendOutbox sends the unacknowledged messages in this bank's transactional outbox, and sets a
// timer to send them again. Each message belongs to a money transfer of which this bank has applied
// its own side, and asks the other bank to apply the other side.
func (b *Bank) sendOutbox(out *protocols.Effects) {
	for _, p := range b.Postings {
		if !p.Outbox || p.State != Booked {
			continue
		}
		out.SetTimer(timerOutbox, b.RetryInterval, b.RetryInterval)
		if p.OtherBank == b.Self && b.Broker == 0 { // This bank stores both accounts.
			b.Step(0, protocols.Received{From: b.Self, Message: p.counterRequest(b.Self)}, out)
		} else {
			sendPosting(b.Broker, p.OtherBank, p.counterRequest(b.Self), out)
		}
	}
}

// Resource returns the bank itself, so that the invariants of atomic commit can inspect its
// balances and reservations.
func (b *Bank) Resource() commit.Resource { return b }

// Locked returns how many debits and credits of the given money transfer are reserved at this bank,
// but not yet applied or cancelled. The checkers of atomic commit treat such a reservation as a
// lock.
func (b *Bank) Locked(transfer uint64) int { return len(b.reservations(transfer)) }

// reservations returns those debits and credits of the money transfer with the given ID that this
// bank has reserved, but has neither applied nor cancelled yet.
func (b *Bank) reservations(transfer uint64) []Posting {
	return slices.DeleteFunc(slices.Clone(b.Postings), func(p Posting) bool { return p.State != Reserved || uint64(p.Transfer) != transfer })
}

// IsApplied implements commit.Unisolated.
func (b *Bank) IsApplied(transfer uint64) bool {
	return slices.ContainsFunc(b.Postings, func(p Posting) bool { return p.Transfer == TransferID(transfer) && p.Change != 0 })
}

// Balance returns the sum of all balances at this bank.
func (b *Bank) Balance() int64 {
	return ordered.Sum(b.Balances, func(balance int64) int64 { return balance })
}

// Pending returns the net amount of the given money transfer that is reserved at this bank, but not
// yet applied or cancelled. Debits count as negative.
func (b *Bank) Pending(transfer uint64) (sum int64) {
	for _, p := range b.reservations(transfer) {
		sum += p.Amount
	}
	return sum
}

// initialValues returns the simulation's initial key-value data, whose keys are the accounts.
func (env *Environment) initialValues() map[string]string {
	if store, ok := env.Machine.(*kv.KV); ok {
		return store.Values
	}
	return nil
}

// assignAccounts returns the bank that stores each account. The banks take turns, in the order of the accounts' names.
func (env *Environment) assignAccounts() map[string]protocols.NodeID {
	banks, all := map[string]protocols.NodeID{}, env.Applications["bank"]
	for i, account := range slices.Sorted(maps.Keys(env.initialValues())) {
		if len(all) > 0 {
			banks[account] = all[i%len(all)]
		}
	}
	return banks
}

// newBank returns a bank with those of the accounts that banks assigns to it.
func (env *Environment) newBank(banks map[string]protocols.NodeID) Bank {
	balances := map[string]int64{}
	for _, account := range slices.Sorted(maps.Keys(banks)) {
		if banks[account] == env.Self {
			balances[account], _ = strconv.ParseInt(env.initialValues()[account], 10, 64)
		}
	}
	return Bank{Self: env.Self, Idempotent: env.Parameters["guards"] == "on", Balances: balances, RetryInterval: 3 * env.Tick, Broker: env.firstNode("broker")}
}

// bankRecipe returns the definition of the example program "bank", which scenarios can run on
// simulated nodes. A bank stores accounts, and applies the debits and credits of money transfers.
func bankRecipe() Recipe {
	return Recipe{
		Name: "bank", Standalone: true, Summary: "keeps accounts: those in `initial` go to the banks in turn, in the order of their names; `protocol: bank` gives every node a bank and a teller, and places accounts by `ranges`",
		Parameters:    []protocols.Parameter{{Name: "guards", Default: "on", Choices: []string{"on", "off"}, Help: "whether banks check what they already know of a transfer before they act on it"}},
		SummaryFields: []string{"balances=Balances"},
		Types: protocols.Types{
			"recipes.Bank":              (*Bank)(nil),
			"recipes.Posting":           Posting{},
			"recipes.PostingRequest":    PostingRequest{},
			"recipes.PostingResponse":   PostingResponse{},
			"recipes.Audit":             Audit{},
			"recipes.Statement":         Statement{},
			"recipes.BookedOnceWatcher": (*BookedOnceWatcher)(nil),
			"recipes.SettlementWatcher": (*SettlementWatcher)(nil),
		},
		Invariants: append(protocols.StandardInvariants("ac1", "conservation"), transferInvariants()...),
		Notes:      []protocols.NoteKind{protocols.Voted, protocols.Decided},
		New:        func(p *Environment) protocols.Node { return new(p.newBank(p.assignAccounts())) },
	}
}
