package recipes

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// Database is a Bank and a Teller on one machine and one disk. Like the node of a commit protocol, it stores some of the
// accounts and coordinates the transfers of its own clients, so the two can be compared on the same cluster.
type Database struct {
	// Bank uses the disk's log.
	Bank Bank
	// Teller uses the disk's metadata.
	Teller Teller
	// Ranges says which node stores an account.
	Ranges commit.Ranges
	// Writes holds the disk writes that are not durable yet, oldest first.
	Writes []SharedWrite
	// Mark is the sequence number of the last disk write.
	Mark uint64
	// IsHalted is true if the disk has lost data.
	IsHalted bool
}

// SharedWrite is a disk write of one part of a Database.
type SharedWrite struct {
	// IsTellers is false for a write of the bank.
	IsTellers bool
	// Mark is that part's own sequence number.
	Mark uint64
}

// BalanceRequest asks the Database that stores an account for its balance, on behalf of a client.
type BalanceRequest struct {
	// Client is the client that reads.
	Client protocols.ClientID
	// Request is the client's number for the request.
	Request uint64
	// Account is the account to read.
	Account string
}

// BalanceResponse answers a BalanceRequest.
type BalanceResponse struct {
	// BalanceRequest is that request.
	BalanceRequest
	// Result has the balance, with each step of a transfer that the bank has taken.
	Result kv.Result
}

// ownTeller is the address under which the bank of a Database knows the teller beside it.
const ownTeller = protocols.NodeID(math.MaxUint16)

// Step passes an event to the part that it concerns.
func (d *Database) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if d.IsHalted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		if d.stepPart(&d.Bank, event, out); hasLostData(&e.Disk) {
			d.IsHalted = true
			return
		}
		d.stepPart(&d.Teller, event, out)
	case protocols.Persisted:
		d.onPersisted(e.Mark, out)
	case protocols.Requested:
		d.onRequested(e, out)
	case protocols.TimerFired:
		if e.Timer == timerOutbox {
			d.stepPart(&d.Bank, event, out)
		} else {
			d.stepPart(&d.Teller, event, out)
		}
	case protocols.Received:
		d.onReceived(e, out)
	}
}

// onRequested passes on a read, which waits for no transfer, or else gives the request to the teller.
func (d *Database) onRequested(e protocols.Requested, out *protocols.Effects) {
	read, isRead := e.Command.(kv.Command)
	switch transfer, _ := e.Command.(kv.Transaction); {
	case !isRead || read.Op != kv.Get:
		for _, leg := range transfer.Commands {
			put(&d.Teller.Banks, leg.Key, d.Ranges.Owner(leg.Key))
		}
		d.stepPart(&d.Teller, e, out)
	case d.OwnsKey(read.Key):
		out.Reply(e.Client, e.Request, d.balanceOf(read.Key))
	default:
		out.Send(d.Ranges.Owner(read.Key), BalanceRequest{e.Client, e.Request, read.Key})
	}
}

func (d *Database) onReceived(e protocols.Received, out *protocols.Effects) {
	switch m := e.Message.(type) {
	case BalanceRequest:
		out.Send(e.From, BalanceResponse{m, d.balanceOf(m.Account)})
	case BalanceResponse:
		out.Reply(m.Client, m.Request, m.Result)
	default: // Each part ignores what is meant for the other.
		d.stepPart(&d.Bank, e, out)
		d.stepPart(&d.Teller, e, out)
	}
}

// onPersisted tells each part which of its writes are durable.
func (d *Database) onPersisted(mark uint64, out *protocols.Effects) {
	count := len(d.Writes) - int(d.Mark-mark)
	durable := d.Writes[:count]
	d.Writes = slices.Clone(d.Writes[count:])
	for _, w := range durable {
		if w.IsTellers {
			d.stepPart(&d.Teller, protocols.Persisted{Mark: w.Mark}, out)
		} else {
			d.stepPart(&d.Bank, protocols.Persisted{Mark: w.Mark}, out)
		}
	}
}

// stepPart lets the bank or the teller handle an event. It numbers their writes, and delivers their messages to each other.
func (d *Database) stepPart(part protocols.Node, event protocols.Event, out *protocols.Effects) {
	var effects protocols.Effects
	var local []protocols.Send
	part.Step(0, event, &effects)
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Persist:
			_, isTellers := part.(*Teller)
			d.Mark++
			d.Writes = append(d.Writes, SharedWrite{isTellers, e.Mark})
			out.Persist(d.Mark, e.Writes...)
		case protocols.Send:
			if e.To == ownTeller || e.To == d.Bank.Self {
				local = append(local, e)
			} else {
				out.Send(e.To, e.Message)
			}
		default:
			*out = append(*out, effect)
		}
	}
	for _, send := range local {
		if send.To == ownTeller {
			d.stepPart(&d.Teller, protocols.Received{From: d.Bank.Self, Message: send.Message}, out)
		} else {
			d.stepPart(&d.Bank, protocols.Received{From: ownTeller, Message: send.Message}, out)
		}
	}
}

func (d *Database) balanceOf(account string) kv.Result {
	if balance, exists := d.Bank.Balances[account]; exists {
		return kv.Result{Value: strconv.FormatInt(balance, 10), Found: true}
	}
	return kv.Result{}
}

// Resource implements commit.Participant.
func (d *Database) Resource() commit.Resource {
	if d.IsHalted {
		return nil
	}
	return &d.Bank
}

// StateMachine returns a store with the balances. It implements protocols.Replica.
func (d *Database) StateMachine() protocols.StateMachine {
	if d.IsHalted {
		return nil
	}
	store := kv.NewKV()
	for _, account := range slices.Sorted(maps.Keys(d.Bank.Balances)) {
		store.Values[account] = strconv.FormatInt(d.Bank.Balances[account], 10)
	}
	return store
}

// OwnsKey implements protocols.ShardReplica.
func (d *Database) OwnsKey(key string) bool { return d.Ranges.Owner(key) == d.Bank.Self }

// DescribeNode returns the reservations and the outbox. A picture takes the balances from StateMachine.
func (d *Database) DescribeNode(display.DiskLog, display.Formatter) display.Node {
	node := display.Node{Role: "participant", Facts: d.Bank.unfinishedFacts()}
	if len(d.Teller.Transfers) > 0 {
		node.Role, node.Leads = "coordinator", true
	}
	return node
}

// Abbreviate returns the label of the message in a picture.
func (r BalanceRequest) Abbreviate() string { return "Read " + r.Account }

// Abbreviate returns the label of the message in a picture.
func (r BalanceResponse) Abbreviate() string {
	return r.Account + "=" + r.Result.Value
}

func databaseTypes() protocols.Types {
	return protocols.Types{
		"recipes.Database":        (*Database)(nil),
		"recipes.BalanceRequest":  BalanceRequest{},
		"recipes.BalanceResponse": BalanceResponse{},
	}
}

// Databases returns what a scenario runs with `protocol: bank`: a Database at each node.
func Databases() protocols.Protocol {
	bank, teller := bankRecipe(), tellerRecipe()
	parameters := slices.Concat(teller.Parameters, bank.Parameters, []protocols.Parameter{commit.RangesParameter()})
	return protocols.Protocol{
		Name: bank.Name, Summary: "each node has a bank and a teller, which moves amounts without a distributed transaction",
		Links: protocols.Datagram, Sharded: true, LabOnly: "its banks and tellers are applications that exist only in the lab",
		Parameters: parameters, Types: databaseTypes().With(bank.Types).With(teller.Types),
		New: func(config protocols.Config) (protocols.Node, error) {
			env := Environment{ParameterReader: *config.ReadParameters(parameters)}
			ranges, banks := commit.ReadRanges(&env.ParameterReader), map[string]protocols.NodeID{}
			if env.Err != nil {
				return nil, env.Err
			}
			for _, account := range slices.Sorted(maps.Keys(env.initialValues())) {
				_, err := strconv.ParseInt(env.initialValues()[account], 10, 64)
				env.Require(err == nil, "the initial value of %s is no whole number, and a bank stores only balances", account)
				banks[account] = ranges.Owner(account)
			}
			return env.Result(&Database{Bank: env.newBank(banks), Teller: env.newTeller(banks, config.Nodes), Ranges: ranges})
		},
		Lab: protocols.Lab{
			Invariants: transferInvariants(), OtherNotes: slices.Concat(teller.Notes, bank.Notes, []protocols.NoteKind{protocols.Halted}),
			Settings: []string{"transfers"}, SummaryFields: []string{"coordinates=Teller.Transfers"}, Resize: commit.AssignRanges, Variants: transferVariants(),
			Guarantees: func(config protocols.Config) protocols.Guarantees {
				g := transferGuarantees(config.Parameters, false)
				g.Owner = commit.ReadRanges(config.ReadParameters(nil)).Owner
				return g
			},
		},
	}
}

func transferVariants() []protocols.Variant {
	return []protocols.Variant{{
		ID: "tcc", Title: "Try, confirm, cancel", Parameters: "transfers: tcc",
		Description: "Both databases reserve the amount, and then book it or release it. Readers do not wait for a reservation.",
	}, {
		ID: "saga", Title: "Saga", Parameters: "transfers: saga",
		Description: "The debit commits, and then the credit. If either does not answer in time, both are undone.",
	}, {
		ID: "outbox", Title: "Outbox", Parameters: "transfers: outbox",
		Description: "The debit commits together with a message, which is repeated until the other database has booked the credit.",
	}}
}
