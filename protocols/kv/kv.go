package kv

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
)

// Op is the operation of a Command.
type Op string

// The operations of a KV.
const (
	// Get reads Key: Found tells whether it has a value, Value holds it.
	Get Op = "get"
	// Put writes Value to Key. Its result is the zero Result: a blind write reveals nothing
	// about the previous value.
	Put Op = "put"
	// CAS (compare and swap) writes Value to Key if Key has the value
	// Expect; with Absent, if Key has no value at all (Expect is then
	// ignored). Without Absent it never writes to a key without a value,
	// not even when Expect is "". Swapped tells whether it wrote; Found and
	// Value tell what was there before, in either case.
	CAS Op = "cas"
	// Delete takes Key's value away: Found tells whether it had one.
	Delete Op = "delete"
	// Add adds the whole number in Value to that of Key, which is 0 if Key
	// has no value. It does nothing if Key holds no whole number, or if the
	// sum would be below zero or too large. Swapped tells whether it did it;
	// Found and Value tell what was there before.
	Add Op = "add"
	// Append puts Value at the end of the list that Key holds, whose elements are delimited
	// by Separator. As with a Put, its result is the zero Result.
	Append Op = "append"
	// Mark has each Journal keep what it holds at this position in the log, for a while.
	// Value names the mark. It is not a client operation.
	Mark Op = "mark"
)

// Separator separates the elements of a list; no element contains it.
const Separator = " "

// Command is what a client asks of a KV.
type Command struct {
	Op    Op
	Key   string
	Value string
	// Expect and Absent are the condition of a CAS.
	Expect string
	Absent bool
}

// Size implements protocols.Sized.
func (c Command) Size() int { return len(c.Key) + len(c.Value) + len(c.Expect) }

// Result is what a KV answers; which fields are set depends on the Op.
type Result struct {
	Value   string
	Found   bool
	Swapped bool
	// Error tells what is wrong with a command that a KV cannot execute; the
	// other fields are then zero and nothing was changed.
	Error string
}

// Size implements protocols.Sized.
func (r Result) Size() int { return len(r.Value) + len(r.Error) }

// KV is a state machine that maps keys to values. One key is a register.
type KV struct {
	Values map[string]string
}

// KVSnapshot is the record that KV.Snapshot returns.
type KVSnapshot struct {
	Values map[string]string
}

// NewKV returns an empty KV.
func NewKV() *KV { return &KV{Values: map[string]string{}} }

// For returns a constructor for the state machine that a protocol replicates in the lab,
// with values for some keys: the protocol's own, or a KV.
func For(protocol protocols.Protocol, initial map[string]string) func() protocols.StateMachine {
	return func() protocols.StateMachine {
		if protocol.NewMachine != nil {
			return protocol.NewMachine(initial)
		}
		kv := NewKV()
		maps.Copy(kv.Values, initial)
		return kv
	}
}

// Apply executes a Command and returns its Result, or a Transaction and returns
// its TransactionResult.
func (m *KV) Apply(command protocols.Command) protocols.Result { return apply(m, command) }

// values is what commands work on.
type values interface {
	get(key string) Result
	set(key, value string)
	// remove takes a key's value away, and reports whether it had one.
	remove(key string) bool
}

// nothing is the empty result: made once, not for each Put.
var nothing protocols.Result = Result{}

// apply executes a Command or a Transaction.
func apply(m values, command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Command:
		if c.Op == Put {
			m.set(c.Key, c.Value)
			return nothing
		}
		return execute(m, c)
	case Transaction:
		return transact(m, c)
	default:
		return Result{Error: fmt.Sprintf("command is a %T, not a kv.Command", command)}
	}
}

func execute(m values, c Command) Result {
	switch c.Op {
	case Get:
		return m.get(c.Key)
	case Put:
		m.set(c.Key, c.Value)
		return Result{}
	case CAS:
		result := m.get(c.Key)
		result.Swapped = c.Absent && !result.Found || !c.Absent && result.Found && result.Value == c.Expect
		if result.Swapped {
			m.set(c.Key, c.Value)
		}
		return result
	case Delete:
		return Result{Found: m.remove(c.Key)}
	case Add:
		return add(m, c)
	case Append:
		if list := m.get(c.Key); list.Found {
			c.Value = list.Value + Separator + c.Value
		}
		m.set(c.Key, c.Value)
		return Result{}
	default:
		return Result{Error: fmt.Sprintf("no operation %q: known are get, put, cas, delete, add, append", string(c.Op))}
	}
}

// Query answers a Get.
func (m *KV) Query(command protocols.Command) (protocols.Result, bool) {
	return query(m, command)
}

func query(m values, command protocols.Command) (protocols.Result, bool) {
	c, ok := command.(Command)
	if !ok || c.Op != Get {
		return nil, false
	}
	return m.get(c.Key), true
}

// Snapshot returns all values, as a KVSnapshot.
func (m *KV) Snapshot() protocols.Record {
	return KVSnapshot{Values: maps.Clone(m.Values)}
}

// Restore replaces all values by those of a KVSnapshot, or by none if the
// snapshot is nil. A record of any other type is the caller's error and panics.
func (m *KV) Restore(snapshot protocols.Record) {
	m.Values = map[string]string{}
	if snapshot != nil {
		maps.Copy(m.Values, snapshot.(KVSnapshot).Values)
	}
}

func (m *KV) get(key string) Result {
	value, found := m.Values[key]
	return Result{Value: value, Found: found}
}

func (m *KV) set(key, value string) {
	if m.Values == nil { // the zero KV is empty
		m.Values = map[string]string{}
	}
	m.Values[key] = value
}

func (m *KV) remove(key string) bool {
	_, found := m.Values[key]
	delete(m.Values, key)
	return found
}

// Siblings separates the values of a Result that holds several: those of mutually
// concurrent writes, in an order that all nodes agree on. Only a store that gives up a
// total order of writes answers this way.
const Siblings = "‖"

// KVPart is a part of a KVSnapshot.
type KVPart struct{ Entries []KVEntry }

// KVEntry is a key with its value, or with a piece of it: More says that the
// next entry has the next piece.
type KVEntry struct {
	Key, Value string
	More       bool
}

// entryHead is the most that an entry takes beside its strings.
const entryHead = 20

// Divide implements Divisible. Keys come in ascending order; values that are too long are
// cut, but not keys.
func (m *KV) Divide(snapshot protocols.Record, size int) []protocols.Record {
	values := snapshot.(KVSnapshot).Values
	var parts []protocols.Record
	var part KVPart
	room := size - partHead
	add := func(entry KVEntry) {
		length := entryHead + len(entry.Key) + len(entry.Value)
		if length > room && len(part.Entries) > 0 {
			parts = append(parts, part)
			part, room = KVPart{}, size-partHead
		}
		part.Entries = append(part.Entries, entry)
		room -= length
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		value := values[key]
		longest := max(size-partHead-entryHead-len(key), size/4, 1)
		for len(value) > longest {
			add(KVEntry{Key: key, Value: value[:longest], More: true})
			value = value[longest:]
		}
		add(KVEntry{Key: key, Value: value})
	}
	return append(parts, part)
}

// Unite implements Divisible.
func (m *KV) Unite(parts []protocols.Record) (protocols.Record, error) {
	values := map[string]string{}
	var piece []byte
	for _, record := range parts {
		part, ok := record.(KVPart)
		if !ok {
			return nil, fmt.Errorf("machine: a part of a KV's snapshot is a %T", record)
		}
		for _, entry := range part.Entries {
			piece = append(piece, entry.Value...)
			if !entry.More {
				values[entry.Key] = string(piece)
				piece = piece[:0]
			}
		}
	}
	return KVSnapshot{Values: values}, nil
}

// Transaction is several commands executed as one: all of them, or none if the
// condition of one does not hold (a CAS that does not swap, an Add that cannot).
type Transaction struct{ Commands []Command }

// Size implements protocols.Sized.
func (t Transaction) Size() int {
	size := 0
	for _, c := range t.Commands {
		size += c.Size()
	}
	return size
}

// TransactionResult is what a KV answers to a Transaction.
type TransactionResult struct {
	// Results holds the result of each command, in order; for a transaction that did not
	// take effect, only up to the command that aborted it.
	Results []Result
	// Aborted means that nothing was changed.
	Aborted bool
	// Error is as in Result.
	Error string
}

// Size implements protocols.Sized.
func (r TransactionResult) Size() int {
	size := len(r.Error)
	for _, result := range r.Results {
		size += result.Size()
	}
	return size
}

// Transfer returns the transaction that moves an amount from one key to
// another; both hold whole numbers, and neither ever falls below zero.
func Transfer(from, to string, amount int64) Transaction {
	return Transaction{Commands: []Command{
		{Op: Add, Key: from, Value: strconv.FormatInt(-amount, 10)},
		{Op: Add, Key: to, Value: strconv.FormatInt(amount, 10)},
	}}
}

// Looking returns the transaction with a Get of one more key, at its end.
func (t Transaction) Looking(at string) Transaction {
	return Transaction{Commands: append(slices.Clip(t.Commands), Command{Op: Get, Key: at})}
}

// Refused reports whether the result shows a failed condition, which aborts the command's
// transaction.
func (c Command) Refused(result Result) bool {
	return result.Error != "" || (c.Op == CAS || c.Op == Add) && !result.Swapped
}

// resultsMost is the most bytes that a transaction may read: nodes hand its results to each other in
// one message.
const resultsMost = 1 << 20

// transact executes a transaction. If a condition does not hold, it rolls back its changes
// so far.
func transact(m values, t Transaction) TransactionResult {
	var undo []Result // what each command found
	var done TransactionResult
	bytes := 0
	for i, c := range t.Commands {
		undo = append(undo, m.get(c.Key))
		result := execute(m, c)
		if bytes += result.Size(); bytes > resultsMost {
			result = Result{Error: fmt.Sprintf("the results have more than %d bytes; ask for fewer keys at once", resultsMost)}
		}
		done.Results = append(done.Results, result)
		if !c.Refused(result) {
			continue
		}
		if result.Error != "" {
			done.Error = fmt.Sprintf("command %d: %s", i+1, result.Error)
		}
		done.Aborted = true
		for j, before := range slices.Backward(undo) {
			if key := t.Commands[j].Key; before.Found {
				m.set(key, before.Value)
			} else {
				m.remove(key)
			}
		}
		break
	}
	return done
}

// add executes an Add.
func add(m values, c Command) Result {
	amount, err := strconv.ParseInt(c.Value, 10, 64)
	if err != nil {
		return Result{Error: fmt.Sprintf("cannot add %q, which is no whole number", c.Value)}
	}
	result := m.get(c.Key)
	number := int64(0)
	if result.Found {
		if number, err = strconv.ParseInt(result.Value, 10, 64); err != nil {
			return result
		}
	}
	sum := number + amount
	if sum < 0 || (amount > 0) != (sum > number) && amount != 0 { // below zero, or past the largest
		return result
	}
	m.set(c.Key, strconv.FormatInt(sum, 10))
	result.Swapped = true
	return result
}

// PreservesBalance implements protocols.BalancePreserving: a Get changes nothing.
func (c Command) PreservesBalance() bool { return c.Op == Get }

// PreservesBalance implements protocols.BalancePreserving: what the transaction adds to one
// key it takes from another.
func (t Transaction) PreservesBalance() bool {
	sum := int64(0)
	for _, c := range t.Commands {
		switch c.Op {
		case Get:
		case Add:
			amount, err := strconv.ParseInt(c.Value, 10, 64)
			if err != nil {
				return false
			}
			sum += amount
		default:
			return false
		}
	}
	return sum == 0
}
