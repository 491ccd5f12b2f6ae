package recipes

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Teller is a node that executes clients' transfers between accounts at different banks, without a
// distributed transaction.
type Teller struct {
	// Strategy selects how the debit and the credit of a transfer are coordinated.
	Strategy Strategy
	// Banks maps each account to the bank that stores it.
	Banks map[string]protocols.NodeID
	// Timeout is how long the teller waits for the banks before it cancels or retries. It applies
	// only if the teller saves its transfers on disk (Strategy.Durable).
	Timeout time.Duration
	// Broker is the message broker through which the teller sends the credit of each transfer, or 0
	// to send it straight to the bank. It is not used if Strategy.Durable is true.
	Broker protocols.NodeID
	// Tellers is the number of tellers, and Index is this one's place among them, from 0.
	Tellers, Index uint64

	// Transfers holds the transfers in progress.
	Transfers []Transfer
	// Mark is the sequence number of the last disk write.
	Mark uint64
}

// Strategy describes how a Teller, the coordinator of money transfers between two banks, carries
// out a transfer. With the zero value, the Teller requests the debit and then the credit, and
// records neither on disk.
type Strategy struct {
	// Reserves is true if the debit and the credit are both reserved before either is applied
	// (try-confirm-cancel).
	Reserves bool
	// Durable is true if the teller logs its transfers and decisions, retries unanswered requests,
	// and compensates transfers that cannot finish (TCC and sagas).
	Durable bool
	// Outbox is true if the first bank applies its side of the transfer (the debit or the credit),
	// and itself asks the second bank for the other side, through a transactional outbox.
	Outbox bool
	// CreditFirst is true if the amount is credited before it is debited.
	CreditFirst bool
}

// Transfer is the state of one money transfer in progress, as kept by the Teller, the node that
// coordinates transfers between two banks.
type Transfer struct {
	// ID identifies the transfer.
	ID TransferID
	// Client is the client that requested the transfer.
	Client protocols.ClientID
	// Request is the client's number for the request.
	Request uint64
	// Legs are the debit and the credit, in the order of execution.
	Legs [2]Leg
	// Outcome is Booked once the teller has decided to complete the transfer, Cancelled once it has
	// decided to abort it, and Unknown before.
	Outcome PostingState
	// LacksFunds is true if a bank has refused the debit.
	LacksFunds bool
	// Mark is the sequence number of the disk write that the transfer waits for, or 0 if there is
	// none.
	Mark uint64
}

// Leg is one half of a money transfer: the debit or the credit, with the bank that must apply it.
type Leg struct {
	// Bank is the bank that stores the account.
	Bank protocols.NodeID
	// Posting is the change to the account.
	Posting Posting
	// Done is true if the bank has answered the latest request to reserve, apply or cancel this
	// debit or credit.
	Done bool
}

// TellerRecord is the disk record in which a Teller keeps its unfinished transfers, so that it can
// resume them after a crash.
type TellerRecord struct {
	// Transfers holds the transfers in progress.
	Transfers []Transfer
}

// timerTransfer names the timers that fire when the banks have not responded in time to the
// requests of a money transfer. Each timer's key is the ID of its transfer.
const timerTransfer = "transfer"

// Step handles one event at the teller, the application that coordinates money transfers between
// banks. The teller starts a transfer when a client requests one. It continues the transfer when a
// bank responds, a disk write completes or a timeout fires. After a restart it resumes the
// transfers that are recorded on its disk.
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

// begin starts the money transfer that a client requests. The request must be a transaction that
// adds opposite amounts to two known accounts; anything else is refused. A retry of a transfer in
// progress is ignored.
func (t *Teller) begin(e *protocols.Requested, out *protocols.Effects) {
	ask, ok := e.Command.(kv.Transaction)
	unknown := func(c kv.Command) bool { return c.Op != kv.Add || t.Banks[c.Key] == 0 }
	if !ok || len(ask.Commands) != 2 || !ask.PreservesBalance() || slices.ContainsFunc(ask.Commands, unknown) {
		out.Refuse(e.Client, e.Request, protocols.Unsupported)
		return
	}
	// If a client takes a refused request to another teller, the first one's cancellation must not apply to that transfer.
	number := (e.Request-1)*t.Tellers + t.Index + 1
	x := Transfer{ID: TransferID(uint64(e.Client)<<48 | number), Client: e.Client, Request: e.Request}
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

// find returns the index of a transfer in t.Transfers, or -1 if it is not in progress.
func (t *Teller) find(id TransferID) int {
	return slices.IndexFunc(t.Transfers, func(x Transfer) bool { return x.ID == id })
}

// persist writes the money transfers that this node coordinates to disk, so that they survive a
// crash. The transfer with the given ID continues after the fsync. It continues at once if the node
// is configured to keep nothing on disk.
func (t *Teller) persist(id TransferID, out *protocols.Effects) {
	if !t.Strategy.Durable {
		t.proceed(id, out)
		return
	}
	t.Mark++
	t.Transfers[t.find(id)].Mark = t.Mark
	out.Persist(t.Mark, protocols.SetMeta{Meta: TellerRecord{slices.Clone(t.Transfers)}})
}

// decide records the outcome of the money transfer x: it commits or is cancelled. Both banks must
// now be told, so decide also resets the record of their replies for the transfer's debit and
// credit.
func (t *Teller) decide(x *Transfer, outcome PostingState, out *protocols.Effects) {
	x.Outcome = outcome
	x.Legs[0].Done = false
	x.Legs[1].Done = false
	t.persist(x.ID, out)
}

// proceed continues the money transfer with the given ID once the teller has saved its state. It
// replies to the client if the outcome is decided, and sends the banks the requests that they have
// not answered yet.
func (t *Teller) proceed(id TransferID, out *protocols.Effects) {
	x := &t.Transfers[t.find(id)]
	x.Mark = 0
	switch x.Outcome {
	case Unknown:
		banks := []protocols.NodeID{x.Legs[0].Bank, x.Legs[1].Bank}
		slices.Sort(banks)
		out.Note(protocols.Note{Kind: protocols.TxnStarted, Slot: uint64(id), Value: protocols.TxnInfo{Client: x.Client, Request: x.Request, Participants: slices.Compact(banks)}})
	case Cancelled:
		out.Note(protocols.Note{Kind: protocols.Decided, Slot: uint64(id), Text: protocols.Abort})
		if x.LacksFunds {
			out.Reply(x.Client, x.Request, kv.TransactionResult{Results: []kv.Result{{}}, Aborted: true})
		} else {
			out.Refuse(x.Client, x.Request, protocols.Aborted)
		}
	default:
		out.Note(protocols.Note{Kind: protocols.Decided, Slot: uint64(id), Text: protocols.Commit})
		out.Reply(x.Client, x.Request, kv.TransactionResult{Results: []kv.Result{{Swapped: true}, {Swapped: true}}})
	}
	if x.Outcome == Cancelled && !t.Strategy.Durable || x.Outcome == Booked && !t.Strategy.Reserves {
		t.forget(id, out)
		return
	}
	t.sendRequests(x, out)
}

// targetState decides the next step of the money transfer x, which consists of a debit and a
// credit. The first result is the state (reserved, applied or cancelled) into which the banks must
// move both. The second is the state that the teller, which coordinates the transfer, believes both
// to have now.
func (t *Teller) targetState(x *Transfer) (target, assumed PostingState) {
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

// sendRequests asks the banks to carry out the current phase of the money transfer x. It sends one
// request for the debit and one for the credit, except where the bank has already answered. If the
// teller's strategy does not reserve money first, the two run one after the other.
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
			break // Without reservations the legs run one after the other.
		}
	}
	if t.Strategy.Durable {
		out.SetTimer(protocols.Timer{Name: timerTransfer, Key: uint64(x.ID)}, t.Timeout, t.Timeout)
	}
}

// retry resumes a money transfer between banks after a restart or a timeout. If the teller, which
// coordinates the transfer, has not decided its outcome yet, it cancels the transfer. Otherwise it
// repeats its requests to the banks.
func (t *Teller) retry(id TransferID, out *protocols.Effects) {
	at := t.find(id)
	switch {
	case at < 0 || t.Transfers[at].Mark != 0: // The transfer is finished, or waits for an fsync.
	case t.Transfers[at].Outcome == Unknown:
		t.decide(&t.Transfers[at], Cancelled, out)
	default:
		t.proceed(id, out)
	}
}

// onResponse handles a bank's answer to a request to reserve, apply or cancel one half of a money
// transfer. Depending on the transfer's progress, the teller then decides whether the transfer
// commits, sends the next request, or finishes the transfer.
func (t *Teller) onResponse(m PostingResponse, out *protocols.Effects) {
	at := t.find(m.Transfer)
	if at < 0 || t.Transfers[at].Mark != 0 {
		return
	}
	x := &t.Transfers[at]
	if state, _ := t.targetState(x); state != m.State {
		return // The response belongs to an earlier phase.
	}
	done := true
	for i := range x.Legs {
		leg := &x.Legs[i]
		leg.Done = leg.Done || leg.Posting.Account == m.Account
		done = done && leg.Done
	}
	switch {
	case x.Outcome == Unknown && m.Refused:
		x.LacksFunds = true
		t.decide(x, Cancelled, out)
	case x.Outcome == Unknown && (done || t.Strategy.Outbox):
		t.decide(x, Booked, out)
	case done:
		t.forget(m.Transfer, out)
	case x.Outcome == Unknown && !t.Strategy.Reserves:
		t.sendRequests(x, out)
	}
}

// forget removes a finished money transfer from the memory and disk of the teller, the node that
// coordinates transfers between banks. If a crash loses the disk write, the teller merely repeats
// its last requests to the banks.
func (t *Teller) forget(id TransferID, out *protocols.Effects) {
	at := t.find(id)
	t.Transfers = slices.Delete(slices.Clone(t.Transfers), at, at+1)
	if t.Strategy.Durable {
		t.Mark++
		out.Persist(t.Mark, protocols.SetMeta{Meta: TellerRecord{slices.Clone(t.Transfers)}})
		out.CancelTimer(protocols.Timer{Name: timerTransfer, Key: uint64(id)})
	}
}

// tellerRecipe returns the definition of the application "teller", which coordinates transfers
// between banks, for example with try-confirm-cancel, a saga or an outbox.
func tellerRecipe() Recipe {
	parameters := []protocols.Parameter{{
		Name: "transfers", Default: "tcc", Choices: []string{"steps", "credit-first", "tcc", "saga", "outbox"},
		Help: "how money is moved: debit and then credit without a log (steps), the same in reverse order (credit-first), by try, confirm and cancel (tcc), in logged steps with compensation (saga), or through the first bank's outbox (outbox)",
	}}
	return Recipe{
		Name: "teller", Standalone: true, Summary: "moves amounts between accounts of different banks for its clients", Parameters: parameters,
		Types: protocols.Types{
			"recipes.Teller":       (*Teller)(nil),
			"recipes.TellerRecord": TellerRecord{},
		}, Notes: []protocols.NoteKind{protocols.TxnStarted},
		New: func(p *Environment) protocols.Node {
			return new(p.newTeller(p.assignAccounts(), p.Applications["teller"]))
		},
	}
}

// newTeller returns one of the given tellers. banks is Teller.Banks.
func (env *Environment) newTeller(banks map[string]protocols.NodeID, tellers []protocols.NodeID) Teller {
	return Teller{
		Strategy: strategyOf(env.Parameters["transfers"]), Banks: banks, Timeout: 3 * env.Tick, Broker: env.firstNode("broker"),
		Tellers: uint64(len(tellers)), Index: uint64(slices.Index(tellers, env.Self)),
	}
}

// strategyOf translates a value of the parameter "transfers".
func strategyOf(how string) Strategy {
	return Strategy{Reserves: how == "tcc", Durable: how == "tcc" || how == "saga", Outbox: how == "outbox", CreditFirst: how == "credit-first"}
}
