package spec

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Workload is what the clients do.
type Workload struct {
	// Single operations.
	Script []Operation `yaml:"script"`
	// Random operations: one generator, or a list.
	Random []Generator `yaml:"random" as:"several"`
}

// OperationKind is what a client does.
type OperationKind string

// The kinds of operation.
const (
	Read   OperationKind = "read"
	Write  OperationKind = "write"
	CAS    OperationKind = "cas"
	Delete OperationKind = "delete"
	// Transfer moves an amount from one key to another.
	Transfer OperationKind = "transfer"
	// Transaction appends to lists and reads them, atomically.
	Transaction OperationKind = "transaction"
	// Request is any request to a Program.
	Request OperationKind = "request"
)

// AnyOperation in Condition.Operation stands for every kind.
const AnyOperation OperationKind = "any"

// operationKinds lists the kinds.
func operationKinds() []string {
	return texts(Read, Write, CAS, Delete, Transfer, Transaction, Request)
}

func (k OperationKind) choices() []string { return append(operationKinds(), string(AnyOperation)) }

// Plural returns the plural name of the kind; "" means any kind.
func (k OperationKind) Plural() string {
	switch k {
	case "":
		return "operations"
	case CAS:
		return "cas"
	}
	return string(k) + "s"
}

// Operation is one scripted operation. If its client still has one open, it starts when
// that one ends. Its kind selects its form in operationForms.
type Operation struct {
	// When the operation starts.
	At time.Duration `yaml:"at" jsonschema:"required" as:"instant"`
	// The client that starts it. Default: the only client.
	Client protocols.ClientID `yaml:"client"`
	Kind   OperationKind
	Key    string
	// Value is what Write writes, and what CAS stores if it finds Expect or, with Absent,
	// no value.
	Value  string
	Expect string // CAS only
	Absent bool   // CAS only
	// To and Amount describe a Transfer: it moves Amount from Key to To.
	To     string
	Amount int64
	// Lists is what a Transaction does, in order.
	Lists []ListStep
	// AlsoRead is a third key that a Transfer reads, "" if none.
	AlsoRead string
	// Body is the JSON of a Request.
	Body Body
}

// operationForms are the keys that each kind of operation has for the fields of Operation.
var operationForms = []form{
	{"read", readForm{}},
	{"write", writeForm{}},
	{"cas", casForm{}},
	{"delete", deleteForm{}},
	{"transfer", transferForm{}},
	{"transaction", transactionForm{}},
	{"request", requestForm{}},
}

type requestForm struct {
	// The body of a message to a program, without msg_id, such as {type: broadcast, message: 7}. A poll or a commit_offsets with `keys` in place of `offsets` goes on from where the client's last poll ended.
	Body Body `yaml:"request" jsonschema:"required"`
}

type readForm struct {
	// The key to read.
	Key string `yaml:"read" jsonschema:"required"`
}

type writeForm struct {
	// The key to write.
	Key string `yaml:"write" jsonschema:"required"`
	// The value to write.
	Value string `yaml:"value" jsonschema:"required"`
}

type casForm struct {
	// The key to compare and swap.
	Key string `yaml:"cas" jsonschema:"required"`
	// The value that the key must have. Default: none, the key must be absent.
	Expect string `yaml:"from"`
	// The new value.
	Value string `yaml:"to" jsonschema:"required"`
}

type deleteForm struct {
	// The key to delete.
	Key string `yaml:"delete" jsonschema:"required"`
}

type transferForm struct {
	// Moves an amount from one key to another: both keys change, or neither.
	Transfer movement `yaml:"transfer" jsonschema:"required"`
}

type movement struct {
	// The key that it is taken from; it holds a whole number, which never falls below 0.
	Key string `yaml:"from" jsonschema:"required"`
	// The key that it is added to.
	To string `yaml:"to" jsonschema:"required"`
	// A whole number above 0.
	Amount int64 `yaml:"amount" jsonschema:"required"`
	// A third key that it reads at the same time. Default: none.
	AlsoRead string `yaml:"also-read,omitempty"`
}

type transactionForm struct {
	// What it does, all or nothing: appends elements to lists, and reads them. Only
	// transactions touch a list, and each of its elements is appended once.
	Lists []ListStep `yaml:"transaction" jsonschema:"required"`
}

func (o *Operation) decode(d *decoder, t *tree) {
	o.Kind = OperationKind(d.oneOf(t, operationForms, o))
	if !d.meaning {
		return
	}
	o.Absent = o.Kind == CAS && t.entry("from") == nil
	if t.entry("client") == nil {
		if len(d.run.Clients) != 1 {
			d.fail(t.place, "no `client`", "the key \"client\", as there are several clients", "")
		}
		o.Client = 1
	}
	switch o.Kind {
	case Transfer:
		o.checkTransfer(d, child(t, "transfer"))
	case Transaction:
		if len(o.Lists) == 0 {
			d.fail(t.place, "a transaction of nothing", "at least an append or a read", "")
		}
	}
}

func (o *Operation) checkTransfer(d *decoder, t *tree) {
	if t.entry("also-read") != nil && (o.AlsoRead == o.Key || o.AlsoRead == o.To || o.AlsoRead == "") {
		d.fail(t.at("also-read"), "a transfer that looks at "+quote(o.AlsoRead), "a third key", "a transfer sees the keys that it changes anyway")
	}
	if o.Key == o.To {
		d.fail(t.at("to"), "a transfer from "+quote(o.Key)+" to itself", "another key", "")
	}
	if o.Amount < 1 {
		d.fail(t.at("amount"), strconv.FormatInt(o.Amount, 10), "an amount above 0", "to move it back, exchange `from` and `to`")
	}
}

func (o *Operation) encode(e encoder) *tree {
	t := e.oneOf(string(o.Kind), operationForms, o)
	if o.Absent {
		t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return e.key == "from" })
	}
	return t
}

// ListStep is a part of a Transaction: it appends Element to the list at Key or, without an
// Element, reads the list. Only transactions touch lists, and each element of a list is
// appended once per run.
type ListStep struct{ Key, Element string }

var listStepForms = []form{{"append", appendForm{}}, {"read", readListForm{}}}

type appendForm struct {
	// The list to append to.
	Key string `yaml:"append" jsonschema:"required"`
	// The element: a word that is appended to that list only once.
	Element string `yaml:"element" jsonschema:"required"`
}

type readListForm struct {
	// The list to read.
	Key string `yaml:"read" jsonschema:"required"`
}

func (s *ListStep) decode(d *decoder, t *tree) {
	key := d.oneOf(t, listStepForms, s)
	if d.meaning && key == "append" && (s.Element == "" || strings.ContainsAny(s.Element, " \t\n")) {
		d.fail(t.at("element"), "the element "+quote(s.Element), "a word without spaces", "")
	}
}

func (s *ListStep) encode(e encoder) *tree {
	if s.Element == "" {
		return e.oneOf("read", listStepForms, s)
	}
	return e.oneOf("append", listStepForms, s)
}

// Generator makes random operations for each of its clients independently, open loop: the
// intended starts do not wait for answers. Every value written is unique in the run. Gap is
// the mean time between two starts of one client.
type Generator struct {
	// When it begins. Default 0s.
	From time.Duration `yaml:"from" as:"instant"`
	// When it ends. Default: when the run ends.
	Until time.Duration `yaml:"until" as:"instant"`
	// Operations of each client, such as 20/s. They start whether or not earlier ones were answered.
	Interval time.Duration `yaml:"rate" jsonschema:"required" as:"rate"`
	// How many keys (named k1, k2, …), or a list of their names. Default 3.
	Keys keys `yaml:"keys"`
	// Weights of the kinds of operation, such as {read: 50, write: 40, cas: 10}. Default {read: 1, write: 1}. A transfer moves 1 to 9 between two of the keys, which should hold numbers (`initial`) and not be written otherwise. A transaction appends to the keys, which are then lists, and reads them, 1 to 4 times in all. With a program, write stands for whatever its workload does besides reading.
	Mix mix `yaml:"mix"`
	// How many of the transfers also read a third key. Default 0%.
	AlsoRead network.Probability `yaml:"also-read,omitempty"`
	// Size in bytes to which the values of writes are padded, up to 1048576. Default: a few bytes.
	Size int `yaml:"size,omitempty"`
	// The clients that start them, by name. Default: all.
	Clients []protocols.ClientID `yaml:"clients" as:"several"`
}

// Weight is the relative frequency of a kind of operation; it is above 0.
type Weight struct {
	Kind   OperationKind
	Weight int
}

const (
	keysMax       = 10_000
	operationsMax = 500_000
	sizeMax       = 1 << 20  // of a value
	bytesMax      = 16 << 20 // of all padded values of a run
)

func (g *Generator) decode(d *decoder, t *tree) {
	*g = Generator{Until: d.busyUntil(), Keys: d.numberedKeys(3), Mix: mix{{Read, 1}, {Write, 1}}}
	if !d.structure(t, g) {
		return
	}
	if g.AlsoRead > 0 && len(g.Keys) < 3 {
		d.fail(t.at("also-read"), "transfers that look at a third of "+plural(len(g.Keys), "key"), "at least three keys", "")
	}
	if g.Size > sizeMax {
		d.fail(t.at("size"), "values of "+plural(g.Size, "byte"), "at most "+strconv.Itoa(sizeMax), "")
	}
	if g.From >= g.Until {
		d.fail(t.place, "a workload that ends before it begins", "`from` before `until`", "")
	}
	if len(g.Mix) == 0 {
		d.fail(t.place, "a mix of nothing", "one weight above 0", "")
	}
	if len(g.Keys) == 1 && slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind == Transfer }) {
		d.fail(t.at("keys"), "transfers between 1 key", "at least two keys", "")
	}
	if len(g.Clients) == 0 {
		for _, client := range d.run.Clients {
			g.Clients = append(g.Clients, client.ID)
		}
	} else {
		d.once(d.items(child(t, "clients"), true), "the client %s a second time", "each client once")
	}
}

// keys are written as a number of keys or their names.
type keys []string

func (k *keys) decode(d *decoder, t *tree) {
	if t.kind == kindSequence {
		*k = make(keys, len(t.items))
		for i, item := range t.items {
			(*k)[i] = d.text(item, "")
		}
		if len(*k) == 0 {
			d.refuse(t.place, "no keys", "at least one key", "")
		}
		return
	}
	count := int(d.number(t, "whole"))
	if d.meaning && (count < 1 || count > keysMax) {
		d.fail(t.place, plural(count, "key"), "1 to "+strconv.Itoa(keysMax)+" keys", "")
		return
	}
	*k = d.numberedKeys(min(count, keysMax))
}

// numberedKeys returns k1, k2, …; a program expects plain numbers.
func (d *decoder) numberedKeys(count int) keys {
	if d.run.Program != nil {
		return numbered("", count)
	}
	return numbered("k", count)
}

// mix is written as a mapping from kinds to weights.
type mix []Weight

func (m *mix) decode(d *decoder, t *tree) {
	if !d.isMapping(t) || len(t.entries) == 0 {
		return
	}
	*m = nil
	d.checkKeys(t, "operation", operationKinds())
	for _, e := range t.entries {
		if weight := int(d.number(e.value, "whole")); weight > 0 {
			*m = append(*m, Weight{OperationKind(e.key), weight})
		}
	}
}

func (m *mix) encode(encoder) *tree {
	t := object()
	for _, w := range *m {
		t.put(string(w.Kind), number(int64(w.Weight)))
	}
	return t
}

// checkWorkload checks the operations of a run together, and puts them in order.
func (d *decoder) checkWorkload() {
	operations, bytes := 0, int64(0)
	for i, g := range d.run.Random {
		count := int(min((g.Until-g.From)/max(1, g.Interval), operationsMax)) * len(g.Clients)
		operations += count
		if bytes += int64(count+len(g.Clients)) * int64(g.Size); bytes > bytesMax {
			where := d.items(d.workload("random"), true)[i].at("size")
			d.fail(where, "values of "+strconv.FormatInt(bytes, 10)+" bytes in all", "at most "+strconv.Itoa(bytesMax), "lower the size or the rate, or end it sooner with `until`")
			break
		}
		if operations > operationsMax {
			where := d.items(d.workload("random"), true)[i].at("rate")
			d.fail(where, "a workload of "+strconv.Itoa(operations)+" operations or more", "at most "+strconv.Itoa(operationsMax), "lower the rate, or end it sooner with `until`")
			break
		}
	}
	d.checkLists()
	slices.SortStableFunc(d.run.Script, func(a, b Operation) int { return cmp.Compare(a.At, b.At) })
}
