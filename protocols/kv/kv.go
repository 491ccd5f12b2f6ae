package kv

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
)

// Op is the kind of a key-value command, such as a read, a write or a compare-and-swap.
type Op string

// These are the operations of the key-value store.
const (
	// Get reads Key. Result.Found says whether the key exists, and Result.Value holds its value.
	Get Op = "get"
	// Put writes Value to Key. Its result is the zero Result: a blind write reveals nothing
	// about the previous value.
	Put Op = "put"
	// CAS (compare and swap) writes Value to Key if the key exists and has the value Expect. If
	// Absent is set, it writes only if the key does not exist, and ignores Expect. Result.Swapped
	// says whether it wrote; Result.Found and Result.Value describe the key as it was before.
	CAS Op = "cas"
	// Delete removes Key. Result.Found says whether the key existed.
	Delete Op = "delete"
	// Add adds the decimal integer in Value to the integer stored at Key, where a missing key
	// counts as 0. It does nothing if the stored value is not an integer, or if the sum would be
	// negative or overflow. Result.Swapped says whether it added; Result.Found and Result.Value
	// describe the key as it was before.
	Add Op = "add"
	// Append adds Value to the end of the list stored at Key, whose elements are delimited by
	// Separator. It returns the zero Result.
	Append Op = "append"
	// Mark makes every replica keep a copy of its store at this position in the log, so that an
	// operator can compare the replicas. Value is a name for the copy. Clients do not use it.
	// Journal supports it, and so do the commit protocols, whose nodes name their copies themselves: see ShardReader.
	Mark Op = "mark"
	// ReadCopy reads a part of the copy that a node of a commit protocol has kept for a Mark. The result is a part of
	// KV.SplitSnapshot, or the zero Result after the last. Clients do not use it.
	ReadCopy Op = "read-copy"
	// Load is a node's part of a restore in a commit protocol. In a log of format 7, it is a CAS with which a restore has
	// written a key. Clients do not use it.
	Load Op = "load"
)

// Separator separates the elements of a list that Append operations build up in a key's value. No
// element contains it.
const Separator = " "

// Command is one operation on the key-value store, such as a read or a write of one key.
type Command struct {
	// Op is the operation.
	Op Op
	// Key is the key to operate on.
	Key string
	// Value is the argument of Put, CAS, Add and Append.
	Value string
	// Expect is the value that a CAS requires the key to have.
	Expect string
	// Absent makes a CAS require that the key does not exist.
	Absent bool
}

// Size returns the total length in bytes of the command's key and values.
func (c Command) Size() int { return len(c.Key) + len(c.Value) + len(c.Expect) }

// Result is the answer to a Command. The documentation of each Op says which fields it sets.
type Result struct {
	// Value is the value that the key had before the command.
	Value string
	// Found is true if the key existed before the command.
	Found bool
	// Swapped is true if a CAS or an Add changed the key.
	Swapped bool
	// Error explains why the command is invalid. If it is not "", nothing was changed and the other
	// fields are zero.
	Error string
}

// Size returns the total length in bytes of the result's value and error.
func (r Result) Size() int { return len(r.Value) + len(r.Error) }

// KV is a state machine that maps string keys to string values. The zero value is an empty store.
type KV struct {
	// Values holds the value of every key that exists.
	Values map[string]string `cost:"data"`
}

// kvSnapshot is the record that KV.Snapshot returns.
type kvSnapshot struct {
	Values map[string]string
}

// NewKV returns an empty KV.
func NewKV() *KV { return &KV{Values: map[string]string{}} }

// Factory returns a function that creates the state machine that a protocol replicates, filled with
// the given initial keys and values. The machine is a key-value store (KV), unless
// protocol.NewMachine provides another.
func Factory(protocol protocols.Protocol, initial map[string]string) func() protocols.StateMachine {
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

// store is the storage on which key-value commands operate. The simulator's simple map (KV) and the
// real server's compact store (Journal) implement it.
type store interface {
	get(key string) Result
	set(key, value string)
	// remove deletes a key, and reports whether it existed.
	remove(key string) bool
}

// emptyResult is the zero Result as an interface value, so that a Put does not allocate one.
var emptyResult protocols.Result = Result{}

// Execute is like Apply for a single Command, and needs no allocation for the command or its result.
func (m *KV) Execute(c Command) Result { return execute(m, c) }

// apply executes a key-value Command or Transaction on s, and returns its result.
func apply(s store, command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Command:
		if c.Op == Put {
			s.set(c.Key, c.Value)
			return emptyResult
		}
		return execute(s, c)
	case Transaction:
		return executeTransaction(s, c)
	default:
		return Result{Error: fmt.Sprintf("command is a %T, not a kv.Command", command)}
	}
}

// execute executes the single key-value command c on s, and returns its result.
func execute(s store, c Command) Result {
	switch c.Op {
	case Get:
		return s.get(c.Key)
	case Put:
		s.set(c.Key, c.Value)
		return Result{}
	case CAS, Load:
		result := s.get(c.Key)
		result.Swapped = c.Absent && !result.Found || !c.Absent && result.Found && result.Value == c.Expect
		if result.Swapped {
			s.set(c.Key, c.Value)
		}
		return result
	case Delete:
		return Result{Found: s.remove(c.Key)}
	case Add:
		return executeAdd(s, c)
	case Append:
		if list := s.get(c.Key); list.Found {
			c.Value = list.Value + Separator + c.Value
		}
		s.set(c.Key, c.Value)
		return Result{}
	default:
		return Result{Error: fmt.Sprintf("no operation %q: known are get, put, cas, delete, add, append", string(c.Op))}
	}
}

// Query answers a Get without changing the state. It reports false for any other command.
func (m *KV) Query(command protocols.Command) (protocols.Result, bool) {
	return query(m, command)
}

// query answers command from s if it is a Get. It reports false for any other command.
func query(s store, command protocols.Command) (protocols.Result, bool) {
	c, ok := command.(Command)
	if !ok || c.Op != Get {
		return nil, false
	}
	return s.get(c.Key), true
}

// Snapshot returns a copy of all keys and values.
func (m *KV) Snapshot() protocols.Record {
	return kvSnapshot{Values: maps.Clone(m.Values)}
}

// Restore replaces the content with that of a snapshot, or empties the store if the snapshot is
// nil. It panics if the record did not come from KV.Snapshot.
func (m *KV) Restore(snapshot protocols.Record) {
	m.Values = map[string]string{}
	if snapshot != nil {
		maps.Copy(m.Values, snapshot.(kvSnapshot).Values)
	}
}

// get returns the value of a key, and whether the key exists.
func (m *KV) get(key string) Result {
	value, found := m.Values[key]
	return Result{Value: value, Found: found}
}

// set stores a value under a key.
func (m *KV) set(key, value string) {
	if m.Values == nil { // The zero KV has no map yet.
		m.Values = map[string]string{}
	}
	m.Values[key] = value
}

// remove deletes a key, and reports whether it existed.
func (m *KV) remove(key string) bool {
	_, found := m.Values[key]
	delete(m.Values, key)
	return found
}

// SiblingSeparator separates the values in Result.Value when a read finds several concurrent
// writes. Only a store without a total order of writes, such as quorumstore, returns such results.
const SiblingSeparator = "‖"

// kvPart is one chunk of a snapshot of the key-value store. Snapshots are split into chunks for
// transfer to another node.
type kvPart struct{ Entries []kvEntry }

// kvEntry is one key and its value in a snapshot of the key-value store. A long value may be split
// over several entries; More is then true in all but the last.
type kvEntry struct {
	Key, Value string
	More       bool
}

// entryOverhead is the maximum number of bytes that an encoded kvEntry needs besides its key and
// value.
const entryOverhead = 20

// SplitSnapshot cuts a snapshot of the store into chunks of about the given encoded size in bytes,
// with the keys in ascending order. A value that is too long is spread over several chunks, but a
// key never is.
func (m *KV) SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record {
	values := snapshot.(kvSnapshot).Values
	var parts []protocols.Record
	var part kvPart
	room := size - partOverhead
	add := func(entry kvEntry) {
		length := entryOverhead + len(entry.Key) + len(entry.Value)
		if length > room && len(part.Entries) > 0 {
			parts = append(parts, part)
			part = kvPart{}
			room = size - partOverhead
		}
		part.Entries = append(part.Entries, entry)
		room -= length
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		value := values[key]
		longest := max(size-partOverhead-entryOverhead-len(key), size/4, 1)
		for len(value) > longest {
			add(kvEntry{Key: key, Value: value[:longest], More: true})
			value = value[longest:]
		}
		add(kvEntry{Key: key, Value: value})
	}
	return append(parts, part)
}

// JoinSnapshot rebuilds a snapshot from the chunks that SplitSnapshot returned, given in order. It
// returns an error if a chunk has the wrong type.
func (m *KV) JoinSnapshot(parts []protocols.Record) (protocols.Record, error) {
	values := map[string]string{}
	var piece []byte
	for _, record := range parts {
		part, ok := record.(kvPart)
		if !ok {
			return nil, fmt.Errorf("kv: a part of a KV's snapshot is a %T", record)
		}
		for _, entry := range part.Entries {
			piece = append(piece, entry.Value...)
			if !entry.More {
				values[entry.Key] = string(piece)
				piece = piece[:0]
			}
		}
	}
	return kvSnapshot{Values: values}, nil
}

// Transaction executes several commands atomically. If a CAS or an Add among them does not take
// effect, the transaction aborts and changes nothing.
type Transaction struct {
	// Commands are executed in order.
	Commands []Command
}

// Size returns the total length in bytes of the keys and values in the transaction's commands.
func (t Transaction) Size() int {
	size := 0
	for _, c := range t.Commands {
		size += c.Size()
	}
	return size
}

// TransactionResult is the answer to a Transaction.
type TransactionResult struct {
	// Results holds the result of each command, in order. If the transaction aborted, the last
	// result is that of the command that caused the abort.
	Results []Result
	// Aborted is true if the transaction changed nothing.
	Aborted bool
	// Error explains why a command of the transaction is invalid, or is "".
	Error string
}

// Size returns the total length in bytes of the values and errors in the transaction's results.
func (r TransactionResult) Size() int {
	size := len(r.Error)
	for _, result := range r.Results {
		size += result.Size()
	}
	return size
}

// Transfer returns a transaction that moves an amount from one key to another. It aborts if either
// balance would become negative.
func Transfer(from, to string, amount int64) Transaction {
	return Transaction{Commands: []Command{
		{Op: Add, Key: from, Value: strconv.FormatInt(-amount, 10)},
		{Op: Add, Key: to, Value: strconv.FormatInt(amount, 10)},
	}}
}

// WithRead returns a copy of the transaction with a Get of key appended.
func (t Transaction) WithRead(key string) Transaction {
	return Transaction{Commands: append(slices.Clip(t.Commands), Command{Op: Get, Key: key})}
}

// Failed reports whether the command's result aborts a transaction: the command is invalid, or it
// is a CAS, a Load or an Add that did not take effect.
func (c Command) Failed(result Result) bool {
	return result.Error != "" || (c.Op == CAS || c.Op == Load || c.Op == Add) && !result.Swapped
}

// maxResultBytes limits how much a transaction may read, because nodes send its results in one
// message.
const maxResultBytes = 1 << 20

// executeTransaction executes the commands of t in order, and undoes them all if one fails.
func executeTransaction(s store, t Transaction) TransactionResult {
	var undo []Result // undo holds the state of each command's key before the command.
	var done TransactionResult
	bytes := 0
	for i, c := range t.Commands {
		undo = append(undo, s.get(c.Key))
		result := execute(s, c)
		bytes += result.Size()
		if bytes > maxResultBytes {
			result = Result{Error: fmt.Sprintf("the results have more than %d bytes; ask for fewer keys at once", maxResultBytes)}
		}
		done.Results = append(done.Results, result)
		if !c.Failed(result) {
			continue
		}
		if result.Error != "" {
			done.Error = fmt.Sprintf("command %d: %s", i+1, result.Error)
		}
		done.Aborted = true
		for j, before := range slices.Backward(undo) {
			if key := t.Commands[j].Key; before.Found {
				s.set(key, before.Value)
			} else {
				s.remove(key)
			}
		}
		break
	}
	return done
}

// executeAdd adds the integer in c.Value to the integer stored under c.Key, where a missing key
// counts as 0. It changes nothing if the stored value is not an integer, or if the sum would be
// negative or overflow.
func executeAdd(s store, c Command) Result {
	amount, err := strconv.ParseInt(c.Value, 10, 64)
	if err != nil {
		return Result{Error: fmt.Sprintf("cannot add %q, which is not an integer", c.Value)}
	}
	result := s.get(c.Key)
	number := int64(0)
	if result.Found {
		if number, err = strconv.ParseInt(result.Value, 10, 64); err != nil {
			return result
		}
	}
	sum := number + amount
	if sum < 0 || (amount > 0) != (sum > number) && amount != 0 { // The sum is negative or has overflowed.
		return result
	}
	s.set(c.Key, strconv.FormatInt(sum, 10))
	result.Swapped = true
	return result
}

// PreservesBalance reports whether the command is certain to leave the sum of all account balances
// unchanged, which is so only for a Get. The check that transfers conserve money uses it.
func (c Command) PreservesBalance() bool { return c.Op == Get }

// PreservesBalance reports whether the transaction is certain to leave the sum of all account
// balances unchanged: it must consist of reads, and of additions whose sum is zero.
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

// WrittenValue returns the value of a Put, which may be inside a protocols.CommandCarrier. For any other command it
// returns "".
func WrittenValue(command protocols.Command) string {
	if carrier, ok := command.(protocols.CommandCarrier); ok {
		command = carrier.ClientCommand()
	}
	if c, ok := command.(Command); ok && c.Op == Put {
		return c.Value
	}
	return ""
}
