package recipes

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// Teller moves money between accounts at different banks, for clients who ask it to, without a transaction
// that spans both. How it does so is its Way.
type Teller struct {
	Strategy Strategy
	// Banks tells where the accounts are.
	Banks   map[string]protocols.NodeID
	Timeout time.Duration
	// Broker, unless it is 0, carries the credit of a transfer that is not recorded: a dual write.
	Broker protocols.NodeID

	// Transfers are the transfers in progress, stored on disk with Strategy.Durable; Mark is the last write's mark.
	Transfers []Transfer
	Mark      uint64
}

// Strategy is how a teller goes about transfers.
type Strategy struct {
	// Reserves: both amounts are reserved first, then both are booked, or neither. (TCC: try, confirm, cancel.)
	Reserves bool
	// Durable: the teller stores on disk what it has begun and decided, retries unanswered
	// orders, and undoes what cannot be finished.
	Durable bool
	// Outbox: the first bank books its part and hands on the rest.
	Outbox bool
	// CreditFirst: the amount is credited before it is debited.
	CreditFirst bool
}

// Transfer is one of them.
type Transfer struct {
	ID      TransferID
	Client  protocols.ClientID
	Request uint64
	Legs    [2]Leg
	// Outcome is Booked or Void once that is decided.
	Outcome PostingState
	// Mark is that of the write that it waits for, 0 if it waits for none.
	Mark uint64
}

// Leg is one side of a transfer. Done tells that the bank has obeyed the last Order.
type Leg struct {
	Bank    protocols.NodeID
	Posting Posting
	Done    bool
}

// TellerRecord is what a teller has on its disk.
type TellerRecord struct{ Transfers []Transfer }

const timerTransfer = "transfer"

// Step implements protocols.Node.
func (t *Teller) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		kept, _ := e.Disk.Meta.(TellerRecord)
		t.Transfers = slices.Clone(kept.Transfers)
		for _, x := range kept.Transfers {
			t.Transfers[t.find(x.ID)].Mark = 0
			t.retry(x.ID, out)
		}
	case protocols.Requested:
		t.begin(&e, out)
	case protocols.Persisted:
		for _, x := range slices.Clone(t.Transfers) {
			if x.Mark != 0 && x.Mark <= e.Mark {
				t.proceed(x.ID, out)
			}
		}
	case protocols.TimerFired:
		t.retry(TransferID(e.Timer.Key), out)
	case protocols.Received:
		if m, ok := e.Message.(PostingResponse); ok {
			t.onResponse(m, out)
		}
	}
}

// begin takes up what a client asks.
func (t *Teller) begin(e *protocols.Requested, out *protocols.Effects) {
	ask, ok := e.Command.(kv.Transaction)
	unknown := func(c kv.Command) bool { return c.Op != kv.Add || t.Banks[c.Key] == 0 }
	if !ok || len(ask.Commands) != 2 || !ask.PreservesBalance() || slices.ContainsFunc(ask.Commands, unknown) {
		out.Refuse(e.Client, e.Request, protocols.Unsupported)
		return
	}
	x := Transfer{ID: TransferID(uint64(e.Client)<<48 | e.Request), Client: e.Client, Request: e.Request}
	if t.find(x.ID) >= 0 {
		return
	}
	for i, c := range ask.Commands {
		other := ask.Commands[1-i].Key
		amount, _ := strconv.ParseInt(c.Value, 10, 64)
		x.Legs[i] = Leg{Bank: t.Banks[c.Key], Posting: Posting{
			Transfer: x.ID, Account: c.Key, Amount: amount, OtherAccount: other, OtherBank: t.Banks[other], Outbox: t.Strategy.Outbox,
		}}
	}
	if t.Strategy.CreditFirst {
		x.Legs[0], x.Legs[1] = x.Legs[1], x.Legs[0]
	}
	t.Transfers = append(t.Transfers, x)
	t.persist(x.ID, out)
}

func (t *Teller) find(number TransferID) int {
	return slices.IndexFunc(t.Transfers, func(x Transfer) bool { return x.ID == number })
}

// persist continues a transfer once its current state is on disk.
func (t *Teller) persist(number TransferID, out *protocols.Effects) {
	if !t.Strategy.Durable {
		t.proceed(number, out)
		return
	}
	t.Mark++
	t.Transfers[t.find(number)].Mark = t.Mark
	out.Persist(t.Mark, protocols.SetMeta{Meta: TellerRecord{slices.Clone(t.Transfers)}})
}

// decide settles a transfer's outcome. What the banks have done until then no longer counts.
func (t *Teller) decide(x *Transfer, outcome PostingState, out *protocols.Effects) {
	x.Outcome, x.Legs[0].Done, x.Legs[1].Done = outcome, false, false
	t.persist(x.ID, out)
}

// proceed does what comes next.
func (t *Teller) proceed(number TransferID, out *protocols.Effects) {
	x := &t.Transfers[t.find(number)]
	x.Mark = 0
	switch x.Outcome {
	case Unknown:
		banks := []protocols.NodeID{x.Legs[0].Bank, x.Legs[1].Bank}
		slices.Sort(banks)
		out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(number), Value: notes.TxnInfo{Client: x.Client, Request: x.Request, Participants: slices.Compact(banks)}})
	case Cancelled:
		out.Note(protocols.Note{Kind: notes.Decided, Slot: uint64(number), Text: notes.Abort})
		out.Refuse(x.Client, x.Request, protocols.Aborted)
	default:
		out.Note(protocols.Note{Kind: notes.Decided, Slot: uint64(number), Text: notes.Commit})
		out.Reply(x.Client, x.Request, kv.TransactionResult{Results: []kv.Result{{Swapped: true}, {Swapped: true}}})
	}
	if x.Outcome == Cancelled && !t.Strategy.Durable || x.Outcome == Booked && !t.Strategy.Reserves {
		t.forget(number, out)
		return
	}
	t.sendRequests(x, out)
}

// targetState returns the postings' target state, and the state they should currently be in.
func (t *Teller) targetState(x *Transfer) (state, presumed PostingState) {
	switch {
	case x.Outcome != Unknown && t.Strategy.Reserves:
		return x.Outcome, Reserved
	case x.Outcome != Unknown:
		return x.Outcome, Booked
	case t.Strategy.Reserves:
		return Reserved, Unknown
	}
	return Booked, Unknown
}

// sendRequests asks the banks for what they have not done yet.
func (t *Teller) sendRequests(x *Transfer, out *protocols.Effects) {
	state, presumed := t.targetState(x)
	for _, leg := range x.Legs {
		if leg.Done {
			continue
		}
		broker := t.Broker
		if t.Strategy.Durable || leg.Posting.Amount < 0 {
			broker = 0
		}
		sendPosting(broker, leg.Bank, PostingRequest{Posting: leg.Posting.withState(state), AssumedState: presumed}, out)
		if x.Outcome == Unknown && !t.Strategy.Reserves {
			break // one step after the other
		}
	}
	if t.Strategy.Durable {
		out.SetTimer(protocols.Timer{Name: timerTransfer, Key: uint64(x.ID)}, t.Timeout, t.Timeout)
	}
}

// retry resumes a transfer after a boot, or when the banks were silent for too long: an undecided one is abandoned.
func (t *Teller) retry(number TransferID, out *protocols.Effects) {
	at := t.find(number)
	switch {
	case at < 0 || t.Transfers[at].Mark != 0: // it waits for the disk
	case t.Transfers[at].Outcome == Unknown:
		t.decide(&t.Transfers[at], Cancelled, out)
	default:
		t.proceed(number, out)
	}
}

// onResponse takes up a bank's answer.
func (t *Teller) onResponse(m PostingResponse, out *protocols.Effects) {
	at := t.find(m.Transfer)
	if at < 0 || t.Transfers[at].Mark != 0 {
		return
	}
	x := &t.Transfers[at]
	if state, _ := t.targetState(x); state != m.State {
		return // it answers what was asked before
	}
	done := true
	for i := range x.Legs {
		leg := &x.Legs[i]
		leg.Done = leg.Done || leg.Posting.Account == m.Account
		done = done && leg.Done
	}
	switch {
	case x.Outcome == Unknown && m.Refused:
		t.decide(x, Cancelled, out)
	case x.Outcome == Unknown && (done || t.Strategy.Outbox):
		t.decide(x, Booked, out)
	case done:
		t.forget(m.Transfer, out)
	case x.Outcome == Unknown && !t.Strategy.Reserves:
		t.sendRequests(x, out)
	}
}

// forget forgets a transfer. Should that not get to the disk, the banks are asked once more.
func (t *Teller) forget(number TransferID, out *protocols.Effects) {
	at := t.find(number)
	t.Transfers = slices.Delete(slices.Clone(t.Transfers), at, at+1)
	if t.Strategy.Durable {
		t.Mark++
		out.Persist(t.Mark, protocols.SetMeta{Meta: TellerRecord{slices.Clone(t.Transfers)}})
		out.CancelTimer(protocols.Timer{Name: timerTransfer, Key: uint64(number)})
	}
}

// tellerRecipe describes the recipe.
func tellerRecipe() Recipe {
	parameters := []protocols.Parameter{{
		Name: "transfers", Default: "tcc", Choices: []string{"steps", "credit-first", "tcc", "saga", "outbox"},
		Help: "how money is moved: in two unrecorded steps, the same with the second step first (ahead), by try, confirm and cancel, in steps that are undone if necessary, or through the outbox of the first bank",
	}}
	return Recipe{
		Name: "teller", Standalone: true, Summary: "moves amounts between accounts of different banks for its clients", Parameters: parameters,
		Types: protocols.Types{
			"recipes.Teller": (*Teller)(nil),
			"recipes.TellerRecord":  TellerRecord{},
			"notes.TxnInfo":  notes.TxnInfo{},
		}, Notes: []protocols.NoteKind{notes.TxnStarted},
		New: func(p *Environment) protocols.Node {
			banks, _ := p.accounts()
			how := p.Parameters["transfers"]
			way := Strategy{Reserves: how == "tcc", Durable: how == "tcc" || how == "saga", Outbox: how == "outbox", CreditFirst: how == "credit-first"}
			return &Teller{Strategy: way, Banks: banks, Timeout: 3 * p.Tick, Broker: p.firstNode("broker")}
		},
	}
}
