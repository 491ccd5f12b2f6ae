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
	Way Way
	// Banks tells where the accounts are.
	Banks    map[string]protocols.NodeID
	Patience time.Duration
	// Broker, unless it is 0, carries the credit of a transfer that is not recorded: a dual write.
	Broker protocols.NodeID

	// Open are the transfers in progress, stored on disk with Way.Keeps; Mark is the last write's mark.
	Open []Transfer
	Mark uint64
}

// Way is how a teller goes about transfers.
type Way struct {
	// Holds: both amounts are reserved first, then both are booked, or neither. (TCC: try, confirm, cancel.)
	Holds bool
	// Keeps: the teller stores on disk what it has begun and decided, retries unanswered
	// orders, and undoes what cannot be finished.
	Keeps bool
	// Outbox: the first bank books its part and hands on the rest.
	Outbox bool
	// Ahead: the amount is credited before it is debited.
	Ahead bool
}

// Transfer is one of them.
type Transfer struct {
	Number  TransferID
	Client  protocols.ClientID
	Request uint64
	Legs    [2]Leg
	// Fate is Booked or Void once that is decided.
	Fate PostingState
	// Mark is that of the write that it waits for, 0 if it waits for none.
	Mark uint64
}

// Leg is one side of a transfer. Done tells that the bank has obeyed the last Order.
type Leg struct {
	Bank    protocols.NodeID
	Posting Posting
	Done    bool
}

// Begun is what a teller has on its disk.
type Begun struct{ Open []Transfer }

const timerTransfer = "transfer"

// Step implements protocols.Node.
func (t *Teller) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		kept, _ := e.Disk.Meta.(Begun)
		t.Open = slices.Clone(kept.Open)
		for _, x := range kept.Open {
			t.Open[t.find(x.Number)].Mark = 0
			t.again(x.Number, out)
		}
	case protocols.Requested:
		t.begin(&e, out)
	case protocols.Persisted:
		for _, x := range slices.Clone(t.Open) {
			if x.Mark != 0 && x.Mark <= e.Mark {
				t.proceed(x.Number, out)
			}
		}
	case protocols.TimerFired:
		t.again(TransferID(e.Timer.Key), out)
	case protocols.Received:
		if m, ok := e.Message.(Obeyed); ok {
			t.obeyed(m, out)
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
	x := Transfer{Number: TransferID(uint64(e.Client)<<48 | e.Request), Client: e.Client, Request: e.Request}
	if t.find(x.Number) >= 0 {
		return
	}
	for i, c := range ask.Commands {
		other := ask.Commands[1-i].Key
		amount, _ := strconv.ParseInt(c.Value, 10, 64)
		x.Legs[i] = Leg{Bank: t.Banks[c.Key], Posting: Posting{
			Transfer: x.Number, Account: c.Key, Amount: amount, Other: other, Beyond: t.Banks[other], Outbox: t.Way.Outbox,
		}}
	}
	if t.Way.Ahead {
		x.Legs[0], x.Legs[1] = x.Legs[1], x.Legs[0]
	}
	t.Open = append(t.Open, x)
	t.keep(x.Number, out)
}

func (t *Teller) find(number TransferID) int {
	return slices.IndexFunc(t.Open, func(x Transfer) bool { return x.Number == number })
}

// keep continues a transfer once its current state is on disk.
func (t *Teller) keep(number TransferID, out *protocols.Effects) {
	if !t.Way.Keeps {
		t.proceed(number, out)
		return
	}
	t.Mark++
	t.Open[t.find(number)].Mark = t.Mark
	out.Persist(t.Mark, protocols.SetMeta{Meta: Begun{slices.Clone(t.Open)}})
}

// decide settles a transfer's outcome. What the banks have done until then no longer counts.
func (t *Teller) decide(x *Transfer, fate PostingState, out *protocols.Effects) {
	x.Fate, x.Legs[0].Done, x.Legs[1].Done = fate, false, false
	t.keep(x.Number, out)
}

// proceed does what comes next.
func (t *Teller) proceed(number TransferID, out *protocols.Effects) {
	x := &t.Open[t.find(number)]
	x.Mark = 0
	switch x.Fate {
	case Unknown:
		banks := []protocols.NodeID{x.Legs[0].Bank, x.Legs[1].Bank}
		slices.Sort(banks)
		out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(number), Value: notes.TxnInfo{Client: x.Client, Request: x.Request, Participants: slices.Compact(banks)}})
	case Void:
		out.Note(protocols.Note{Kind: notes.Decided, Slot: uint64(number), Text: notes.Abort})
		out.Refuse(x.Client, x.Request, protocols.Aborted)
	default:
		out.Note(protocols.Note{Kind: notes.Decided, Slot: uint64(number), Text: notes.Commit})
		out.Reply(x.Client, x.Request, kv.TransactionResult{Results: []kv.Result{{Swapped: true}, {Swapped: true}}})
	}
	if x.Fate == Void && !t.Way.Keeps || x.Fate == Booked && !t.Way.Holds {
		t.close(number, out)
		return
	}
	t.tell(x, out)
}

// wants returns the postings' target state, and the state they should currently be in.
func (t *Teller) wants(x *Transfer) (state, presumed PostingState) {
	switch {
	case x.Fate != Unknown && t.Way.Holds:
		return x.Fate, Held
	case x.Fate != Unknown:
		return x.Fate, Booked
	case t.Way.Holds:
		return Held, Unknown
	}
	return Booked, Unknown
}

// tell asks the banks for what they have not done yet.
func (t *Teller) tell(x *Transfer, out *protocols.Effects) {
	state, presumed := t.wants(x)
	for _, leg := range x.Legs {
		if leg.Done {
			continue
		}
		broker := t.Broker
		if t.Way.Keeps || leg.Posting.Amount < 0 {
			broker = 0
		}
		post(broker, leg.Bank, Order{Posting: leg.Posting.at(state), Presumed: presumed}, out)
		if x.Fate == Unknown && !t.Way.Holds {
			break // one step after the other
		}
	}
	if t.Way.Keeps {
		out.SetTimer(protocols.Timer{Name: timerTransfer, Key: uint64(x.Number)}, t.Patience, t.Patience)
	}
}

// again resumes a transfer after a boot, or when the banks were silent for too long: an undecided one is abandoned.
func (t *Teller) again(number TransferID, out *protocols.Effects) {
	at := t.find(number)
	switch {
	case at < 0 || t.Open[at].Mark != 0: // it waits for the disk
	case t.Open[at].Fate == Unknown:
		t.decide(&t.Open[at], Void, out)
	default:
		t.proceed(number, out)
	}
}

// obeyed takes up a bank's answer.
func (t *Teller) obeyed(m Obeyed, out *protocols.Effects) {
	at := t.find(m.Transfer)
	if at < 0 || t.Open[at].Mark != 0 {
		return
	}
	x := &t.Open[at]
	if state, _ := t.wants(x); state != m.State {
		return // it answers what was asked before
	}
	done := true
	for i := range x.Legs {
		leg := &x.Legs[i]
		leg.Done = leg.Done || leg.Posting.Account == m.Account
		done = done && leg.Done
	}
	switch {
	case x.Fate == Unknown && m.Refused:
		t.decide(x, Void, out)
	case x.Fate == Unknown && (done || t.Way.Outbox):
		t.decide(x, Booked, out)
	case done:
		t.close(m.Transfer, out)
	case x.Fate == Unknown && !t.Way.Holds:
		t.tell(x, out)
	}
}

// close forgets a transfer. Should that not get to the disk, the banks are asked once more.
func (t *Teller) close(number TransferID, out *protocols.Effects) {
	at := t.find(number)
	t.Open = slices.Delete(slices.Clone(t.Open), at, at+1)
	if t.Way.Keeps {
		t.Mark++
		out.Persist(t.Mark, protocols.SetMeta{Meta: Begun{slices.Clone(t.Open)}})
		out.CancelTimer(protocols.Timer{Name: timerTransfer, Key: uint64(number)})
	}
}

// teller describes the recipe.
func teller() Recipe {
	parameters := []protocols.Parameter{{
		Name: "transfers", Default: "tcc", Choices: []string{"steps", "ahead", "tcc", "saga", "outbox"},
		Help: "how money is moved: in two unrecorded steps, the same with the second step first (ahead), by try, confirm and cancel, in steps that are undone if necessary, or through the outbox of the first bank",
	}}
	return Recipe{
		Name: "teller", Alone: true, Summary: "moves amounts between accounts of different banks for its clients", Parameters: parameters,
		Types: protocols.Types{
			"recipes.Teller": (*Teller)(nil),
			"recipes.Begun":  Begun{},
			"notes.TxnInfo":  notes.TxnInfo{},
		}, Notes: []protocols.NoteKind{notes.TxnStarted},
		New: func(p *Place) protocols.Node {
			banks, _ := p.accounts()
			how := p.Parameters["transfers"]
			way := Way{Holds: how == "tcc", Keeps: how == "tcc" || how == "saga", Outbox: how == "outbox", Ahead: how == "ahead"}
			return &Teller{Way: way, Banks: banks, Patience: 3 * p.Tick, Broker: p.one("broker")}
		},
	}
}
