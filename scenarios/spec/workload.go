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

// Workload describes the operations that the clients perform.
type Workload struct {
	// Script lists individual operations. They start in order of time, and in file order at equal
	// times.
	Script []Operation `yaml:"script"`
	// Random adds random operations: one generator or a list of generators.
	Random []Generator `yaml:"random" as:"several"`
}

// OperationKind is the type of a client operation, such as read or write.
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
	// Request is any request to an external program that speaks Maelstrom's protocol, or to a protocols.Service.
	Request OperationKind = "request"
)

// AnyOperation matches every kind of client operation where a scenario says which operations it
// expects.
const AnyOperation OperationKind = "any"

// operationKinds returns the names of all kinds of operation, without AnyOperation.
func operationKinds() []string {
	return toStrings(Read, Write, CAS, Delete, Transfer, Transaction, Request)
}

// choices returns the names of the kinds of client operation that a scenario file may use,
// including "any".
func (k OperationKind) choices() []string { return append(operationKinds(), string(AnyOperation)) }

// Plural returns the English plural of this kind of client operation, such as "reads". For the
// empty kind it returns "operations".
func (k OperationKind) Plural() string {
	switch k {
	case "":
		return "operations"
	case CAS:
		return "cas"
	}
	return string(k) + "s"
}

// Operation is one scripted client operation. If the client's previous operation is still pending
// at time At, this one starts when that one ends.
type Operation struct {
	// At is the virtual time at which the operation starts.
	At time.Duration `yaml:"at" jsonschema:"required" as:"instant"`
	// Client names the client that performs the operation. It may be omitted if there is only one
	// client.
	Client protocols.ClientID `yaml:"client"`
	// Kind is the type of the operation. It selects the operation's keys in operationForms.
	Kind OperationKind
	// Key is the key that is read or changed, or the source of a Transfer.
	Key string
	// Value is the new value of a Write or a CAS.
	Value string
	// Expect is the value that a CAS requires the key to have.
	Expect string
	// Absent makes a CAS require that the key has no value.
	Absent bool
	// To is the key to which a Transfer adds Amount.
	To string
	// Amount is the number that a Transfer moves from Key to To.
	Amount int64
	// Lists holds the appends and reads of a Transaction, in order.
	Lists []ListStep
	// AlsoRead is a third key that a Transfer reads, or "".
	AlsoRead string
	// Body is the JSON of a Request.
	Body Body
}

// operationForms lists each kind of scripted client operation with the YAML key that identifies it
// and a struct that declares its other keys.
var operationForms = []form{
	{"read", readForm{}},
	{"write", writeForm{}},
	{"cas", casForm{}},
	{"delete", deleteForm{}},
	{"transfer", transferForm{}},
	{"transaction", transactionForm{}},
	{"request", requestForm{}},
}

// requestForm holds the YAML key of a scripted client request to an external, Maelstrom-style
// program.
type requestForm struct {
	// Body is the body of a message to a program, without msg_id, such as {type: broadcast,
	// message: 7}. A poll or commit_offsets with `keys` in place of `offsets` continues where the
	// client's last poll ended. For a protocol with requests of its own, `type` names the Go type, and
	// the other keys are its fields, such as {type: Lookup, key: 5}.
	Body Body `yaml:"request" jsonschema:"required"`
}

// readForm holds the YAML key with which a scenario scripts a client's read.
type readForm struct {
	// Key is the key to read.
	Key string `yaml:"read" jsonschema:"required"`
}

// writeForm holds the YAML keys with which a scenario scripts a client's write.
type writeForm struct {
	// Key is the key to write.
	Key string `yaml:"write" jsonschema:"required"`
	// Value is the value to write.
	Value string `yaml:"value" jsonschema:"required"`
}

// casForm holds the YAML keys of a compare-and-swap.
type casForm struct {
	// Key is the key to compare and swap.
	Key string `yaml:"cas" jsonschema:"required"`
	// Expect is the value that the key must have. Default: the key must be absent.
	Expect string `yaml:"from"`
	// Value is the new value.
	Value string `yaml:"to" jsonschema:"required"`
}

// deleteForm holds the YAML key with which a scenario scripts a client's delete.
type deleteForm struct {
	// Key is the key to delete.
	Key string `yaml:"delete" jsonschema:"required"`
}

// transferForm holds the YAML key with which a scenario scripts a transfer of money between two
// keys of the store.
type transferForm struct {
	// Transfer atomically moves an amount from one key to another.
	Transfer transferArguments `yaml:"transfer" jsonschema:"required"`
}

// transferArguments holds the YAML keys that describe a transfer of money between two keys of the
// store: the source, the destination and the amount.
type transferArguments struct {
	// Key is the source key. Its value is an integer that never falls below 0.
	Key string `yaml:"from" jsonschema:"required"`
	// To is the destination key.
	To string `yaml:"to" jsonschema:"required"`
	// Amount is the positive integer to move.
	Amount int64 `yaml:"amount" jsonschema:"required"`
	// AlsoRead is a third key that the transfer reads in the same transaction. Default: none.
	AlsoRead string `yaml:"also-read,omitempty"`
}

// transactionForm is the struct into which a list-append transaction in a scenario's YAML file is
// decoded.
type transactionForm struct {
	// Lists is a sequence of appends to lists and reads of lists that execute atomically. Only
	// transactions may access a list, and each element may be appended only once.
	Lists []ListStep `yaml:"transaction" jsonschema:"required"`
}

// decode reads one scripted client operation, such as a read or a transfer, from the YAML node t
// and validates it.
func (o *Operation) decode(d *decoder, t *tree) {
	o.Kind = OperationKind(d.decodeVariant(t, operationForms, o))
	if !d.resolving {
		return
	}
	o.Absent = o.Kind == CAS && t.entry("from") == nil
	if t.entry("client") == nil {
		if len(d.run.Clients) != 1 {
			d.fail(t.position, "no `client`", "the key \"client\", as there are several clients", "")
		}
		o.Client = 1
	}
	switch o.Kind {
	case Transfer:
		o.validateTransfer(d, child(t, "transfer"))
	case Transaction:
		if len(o.Lists) == 0 {
			d.fail(t.position, "an empty transaction", "at least one append or read", "")
		}
	}
}

// validateTransfer reports an error for a scripted transfer of money whose accounts (keys) are not
// distinct or whose amount is not positive.
func (o *Operation) validateTransfer(d *decoder, t *tree) {
	if t.entry("also-read") != nil && (o.AlsoRead == o.Key || o.AlsoRead == o.To || o.AlsoRead == "") {
		d.fail(t.at("also-read"), "a transfer that also reads "+quote(o.AlsoRead), "a third key", "a transfer always reads the two keys that it changes")
	}
	if o.Key == o.To {
		d.fail(t.at("to"), "a transfer from "+quote(o.Key)+" to itself", "another key", "")
	}
	if o.Amount < 1 {
		d.fail(t.at("amount"), strconv.FormatInt(o.Amount, 10), "an amount above 0", "to move it back, exchange `from` and `to`")
	}
}

// encode returns the scripted client operation as a YAML mapping.
func (o *Operation) encode(e encoder) *tree {
	t := e.encodeVariant(string(o.Kind), operationForms, o)
	if o.Absent {
		t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return e.key == "from" })
	}
	return t
}

// ListStep is one append to a list, or one read of a list, in a list-append transaction. Only
// transactions access lists, and each element of a list is appended once per run.
type ListStep struct {
	// Key names the list.
	Key string
	// Element is the element to append. If it is "", the step reads the list.
	Element string
}

// listStepForms lists the YAML keys of the two steps that a list-append transaction can contain: an
// append and a read.
var listStepForms = []form{{"append", appendForm{}}, {"read", readListForm{}}}

// appendForm holds the YAML keys of an append in a transaction.
type appendForm struct {
	// Key names the list to append to.
	Key string `yaml:"append" jsonschema:"required"`
	// Element is a word that is appended to this list only once in the run.
	Element string `yaml:"element" jsonschema:"required"`
}

// readListForm holds the YAML key of a read in a transaction.
type readListForm struct {
	// Key names the list to read.
	Key string `yaml:"read" jsonschema:"required"`
}

// decode reads one step of a transaction, an append to a list or a read of a list, from the YAML
// node t.
func (s *ListStep) decode(d *decoder, t *tree) {
	key := d.decodeVariant(t, listStepForms, s)
	if d.resolving && key == "append" && (s.Element == "" || strings.ContainsAny(s.Element, " \t\n")) {
		d.fail(t.at("element"), "the element "+quote(s.Element), "a word without spaces", "")
	}
}

// encode returns one step of a transaction, an append to a list or a read of a list, as a YAML
// mapping.
func (s *ListStep) encode(e encoder) *tree {
	if s.Element == "" {
		return e.encodeVariant("read", listStepForms, s)
	}
	return e.encodeVariant("append", listStepForms, s)
}

// Generator describes a stream of random operations that each of its clients issues independently.
// Operations fall due whatever the replies. A client has one in flight at a time, so the others wait, and
// availability counts that wait. Every value written is unique in the
// run. A scenario file gives a rate, which Interval stores as the mean time between two operations
// of one client.
type Generator struct {
	// From is the time at which the generator starts. Default 0s.
	From time.Duration `yaml:"from" as:"instant"`
	// Until is the time at which the generator stops. Default: when the run ends.
	Until time.Duration `yaml:"until" as:"instant"`
	// Interval sets the rate of operations per client, such as 20/s. Operations are due whether or
	// not earlier ones have completed.
	Interval time.Duration `yaml:"rate" jsonschema:"required" as:"rate"`
	// Keys is the number of keys (named k1, k2, …) or a list of their names. Default 3.
	Keys keyList `yaml:"keys"`
	// Mix holds the weights of the kinds of operation, such as {read: 50, write: 40, cas: 10}.
	// Default {read: 1, write: 1}. A transfer moves 1 to 9 between two keys, which should hold
	// numbers (see `initial`) and not be written otherwise. A transaction makes 1 to 4 appends and
	// reads, and treats the keys as lists. With a program, write stands for all operations of its
	// workload other than reads.
	Mix operationMix `yaml:"mix"`
	// AlsoRead is the share of transfers that also read a third key. Default 0%.
	AlsoRead network.Probability `yaml:"also-read,omitempty"`
	// Size is the size in bytes to which written values are padded, up to 1048576. Default: no
	// padding.
	Size int `yaml:"size,omitempty"`
	// Clients names the clients that perform the operations. Default: all.
	Clients []protocols.ClientID `yaml:"clients" as:"several"`
}

// Weight gives the relative frequency of one kind of operation, such as reads, among the random
// client operations of a run.
type Weight struct {
	// Kind is the kind of operation.
	Kind OperationKind
	// Weight is the relative frequency of Kind. It is positive.
	Weight int
}

// These constants limit the size of a run's random workload.
const (
	maxKeys           = 10_000   // the most keys of one generator
	maxOperations     = 500_000  // the most random operations in a run
	maxValueSize      = 1 << 20  // bytes in one value
	maxTotalValueSize = 16 << 20 // bytes in all padded values of a run
)

// decode reads the settings for generating random client operations from the YAML node t, fills in
// defaults and validates them.
func (g *Generator) decode(d *decoder, t *tree) {
	*g = Generator{Until: d.defaultWorkloadEnd(), Keys: d.numberedKeys(3), Mix: operationMix{{Read, 1}, {Write, 1}}}
	if d.run.Service != nil {
		g.Keys, g.Mix = nil, operationMix{{Request, 1}}
	}
	if !d.decodeStructs(t, g) {
		return
	}
	if g.AlsoRead > 0 && len(g.Keys) < 3 {
		d.report(t.at("also-read"), "`also-read` needs at least three keys, but the generator has "+strconv.Itoa(len(g.Keys)), "")
	}
	if g.Size > maxValueSize {
		d.fail(t.at("size"), "values of "+plural(g.Size, "byte"), "at most "+strconv.Itoa(maxValueSize), "")
	}
	if g.From >= g.Until {
		d.fail(t.position, "a workload that ends before it begins", "`from` before `until`", "")
	}
	if len(g.Mix) == 0 {
		d.fail(t.position, "an empty mix", "at least one weight above 0", "")
	}
	if len(g.Keys) == 1 && slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind == Transfer }) {
		d.report(t.at("keys"), "transfers need at least two keys", "")
	}
	if len(g.Clients) == 0 {
		for _, client := range d.run.Clients {
			g.Clients = append(g.Clients, client.ID)
		}
	} else {
		d.rejectDuplicates(d.items(child(t, "clients"), true), "the client %s a second time", "each client once")
	}
}

// keyList holds the keys on which random client operations act. A scenario file gives either their
// number or their names.
type keyList []string

// decode reads the keys on which random client operations act from the YAML node t: a list of
// names, or a number of keys.
func (k *keyList) decode(d *decoder, t *tree) {
	if t.kind == kindSequence {
		*k = make(keyList, len(t.items))
		for i, item := range t.items {
			(*k)[i] = d.text(item, "")
		}
		if len(*k) == 0 {
			d.failIfResolving(t.position, "no keys", "at least one key", "")
		}
		return
	}
	count := int(d.number(t, "whole"))
	if d.resolving && (count < 1 || count > maxKeys) {
		d.fail(t.position, plural(count, "key"), "1 to "+strconv.Itoa(maxKeys)+" keys", "")
		return
	}
	*k = d.numberedKeys(min(count, maxKeys))
}

// numberedKeys returns count names of keys for random client operations to use: k1, k2 and so on.
// If the nodes run an external, Maelstrom-style program, the names are 1, 2 and so on.
func (d *decoder) numberedKeys(count int) keyList {
	if d.run.Capabilities().HasOwnWorkload {
		return NumberedNames("", count)
	}
	return NumberedNames("k", count)
}

// operationMix holds the relative frequencies of the kinds of random client operation. A scenario
// file gives a mapping from kind to weight.
type operationMix []Weight

// decode reads the relative frequencies of the kinds of random operation from a YAML mapping such
// as {read: 50, write: 40}. Kinds with weight 0 are left out.
func (m *operationMix) decode(d *decoder, t *tree) {
	if !d.requireMapping(t) || len(t.entries) == 0 {
		return
	}
	*m = nil
	d.validateKeys(t, "operation", operationKinds())
	for _, e := range t.entries {
		if weight := int(d.number(e.value, "whole")); weight > 0 {
			*m = append(*m, Weight{OperationKind(e.key), weight})
		}
	}
}

// encode returns the relative frequencies of the kinds of random operation as a YAML mapping from
// kind to weight.
func (m *operationMix) encode(encoder) *tree {
	t := newMapping()
	for _, w := range *m {
		t.put(string(w.Kind), newInteger(int64(w.Weight)))
	}
	return t
}

// validateWorkload checks that a run's random client operations do not exceed the limits on their
// total number and on the total size of their values. It also sorts the explicitly listed
// operations by time.
func (d *decoder) validateWorkload() {
	operations, bytes := 0, int64(0)
	for i, g := range d.run.Random {
		count := int(min((g.Until-g.From)/max(1, g.Interval), maxOperations)) * len(g.Clients)
		operations += count
		if bytes += int64(count+len(g.Clients)) * int64(g.Size); bytes > maxTotalValueSize {
			where := d.items(d.workloadSection("random"), true)[i].at("size")
			d.fail(where, "values of "+strconv.FormatInt(bytes, 10)+" bytes in all", "at most "+strconv.Itoa(maxTotalValueSize), "lower the size or the rate, or end it sooner with `until`")
			break
		}
		if operations > maxOperations {
			where := d.items(d.workloadSection("random"), true)[i].at("rate")
			d.fail(where, "a workload of "+strconv.Itoa(operations)+" operations or more", "at most "+strconv.Itoa(maxOperations), "lower the rate, or end it sooner with `until`")
			break
		}
	}
	d.validateLists()
	slices.SortStableFunc(d.run.Script, func(a, b Operation) int { return cmp.Compare(a.At, b.At) })
}

// workloadSection returns the YAML value of the given key in the scenario's section `workload`, or
// nil if the key is absent.
func (d *decoder) workloadSection(key string) *tree {
	if workload := child(d.document, "workload"); workload != nil {
		return child(workload, key)
	}
	return nil
}

// validateLists checks the keys that list-append transactions use: only transactions may access
// them, and each element may be appended once. That lets the isolation checker identify the writer
// of every element. It must be called before the scripted operations are sorted by time, so that
// errors point to the right lines.
func (d *decoder) validateLists() {
	lists := map[string]bool{} // The value is true if random transactions append to the list.
	for _, o := range d.run.Script {
		for _, step := range o.Lists {
			lists[step.Key] = false
		}
	}
	for _, g := range d.run.Random {
		if slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind == Transaction }) {
			for _, key := range g.Keys {
				lists[key] = true
			}
		}
	}
	if len(lists) == 0 {
		return
	}
	d.rejectOtherListAccess(lists)
	appended := map[ListStep]bool{}
	for i, o := range d.run.Script {
		for k, step := range o.Lists {
			if step.Element == "" {
				continue
			}
			where := child(d.workloadSection("script").items[i], "transaction").items[k].at("element")
			switch {
			case appended[step]:
				d.fail(where, quote(step.Element)+" a second time in "+quote(step.Key), "each element of a list once", "")
			case lists[step.Key] && strings.Contains(step.Element, "."):
				d.fail(where, quote(step.Element)+" in a list of random transactions", "an element without a dot", "random elements look like 1.0.1")
			}
			appended[step] = true
		}
	}
}

// rejectOtherListAccess reports an error if a key of the store that list-append transactions use
// has an initial value, or is accessed outside a transaction. listKeys has an entry for each such
// key.
func (d *decoder) rejectOtherListAccess(listKeys map[string]bool) {
	const alone = "a key that only transactions touch"
	isList := func(key string) bool { _, is := listKeys[key]; return is }
	if initial := child(d.document, "initial"); initial != nil {
		for _, e := range initial.entries {
			if isList(e.key) {
				d.fail(e.position, "a value for "+quote(e.key)+", which transactions append to", "no value: a list is empty at the start", "")
			}
		}
	}
	for i, o := range d.run.Script {
		if o.Kind == Transaction {
			continue
		}
		touched := child(d.workloadSection("script").items[i], string(o.Kind))
		if isList(o.Key) {
			d.fail(touched.at("from"), quote(o.Key)+", which transactions append to", alone, "")
		}
		if o.Kind == Transfer && isList(o.To) {
			d.fail(touched.at("to"), quote(o.To)+", which transactions append to", alone, "")
		}
	}
	for i, g := range d.run.Random {
		others := slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind != Transaction })
		if at := slices.IndexFunc(g.Keys, isList); others && at >= 0 {
			where := d.items(d.workloadSection("random"), true)[i].position
			d.fail(where, "other operations on "+quote(g.Keys[at])+", which transactions append to", alone, "give them a generator and `keys` of their own")
		}
	}
}
