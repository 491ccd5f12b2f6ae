package history

import (
	"fmt"
	"slices"
	"strings"
)

// Model describes the data type that a history operates on, and the property that [Check]
// checks for it. [Models] lists all of them.
type Model struct {
	// Name identifies the data type on the command line, as in `quorumlab linearize --model kv`.
	Name string
	// Summary describes the data type and its operations in one line of help text.
	Summary string
	// Kinds lists the kinds of operation that a history of this model may contain.
	Kinds []Kind
	// MultiKey is true if a linearizability check treats every key as a separate object. A history
	// is linearizable if and only if each object's part of it is (Herlihy and Wing's locality).
	MultiKey bool
	// Property is the name of the property that is checked: "linearizable", "isolated",
	// "constant-total", "within-bounds" or "complete".
	Property string
}

// The names of the properties that a history can be checked for. Which one applies depends on its
// data type.
const (
	propertyLinearizable  = "linearizable"
	propertyIsolated      = "isolated"
	propertyConstantTotal = "constant-total"
	propertyWithinBounds  = "within-bounds"
	propertyComplete      = "complete"
)

// Models returns all data types that a history can be checked against, sorted by name. Initially a
// register is absent, a queue is empty, and a lock is free.
func Models() []Model {
	txn := []Kind{Txn}
	return []Model{
		{Name: "append", Summary: "transactions on lists: append, read", Kinds: txn, Property: propertyIsolated},
		// All reads must show the same total, and no negative balance.
		{
			Name: "bank", Summary: "accounts with a constant total: transfer, read (all balances)",
			Kinds: []Kind{Transfer, Txn}, Property: propertyConstantTotal,
		},
		{
			Name: "cas", Summary: "one register: read, write, compare-and-set",
			Kinds: []Kind{Read, Write, CAS}, Property: propertyLinearizable,
		},
		{Name: "counter", Summary: "counters: add, read", Kinds: txn, Property: propertyWithinBounds},
		{
			Name: "kv", Summary: "many keys: read, write, compare-and-set, append, transfer",
			Kinds: []Kind{Read, Write, CAS, Append, Transfer}, MultiKey: true, Property: propertyLinearizable,
		},
		// Like Jepsen's mutex, a lock is acquired only when it is free, and released only by its
		// holder. Fencing tokens increase (Kleppmann, "How to do distributed locking", 2016).
		{
			Name: "lock", Summary: "locks, with or without fencing tokens: acquire, release",
			Kinds: []Kind{Acquire, Release}, MultiKey: true, Property: propertyLinearizable,
		},
		{
			Name: "queue", Summary: "FIFO queues: enqueue, dequeue",
			Kinds: []Kind{Enqueue, Dequeue}, MultiKey: true, Property: propertyLinearizable,
		},
		{Name: "register", Summary: "one register: read, write", Kinds: []Kind{Read, Write}, Property: propertyLinearizable},
		{Name: "rw-register", Summary: "transactions on registers: write, read", Kinds: txn, Property: propertyIsolated},
		// An add adds one element and a read returns all of them, as in Jepsen's set and set-full.
		{Name: "set", Summary: "sets that lose nothing; a level also forbids stale reads: add, read", Kinds: txn, Property: propertyIsolated},
		// As in Jepsen's total-queue, the order is free and an element may be delivered twice.
		{
			Name: "total-queue", Summary: "drained queues that lose nothing, in any order: enqueue, dequeue",
			Kinds: []Kind{Enqueue, Dequeue}, MultiKey: true, Property: propertyComplete,
		},
	}
}

// KV returns the model of a key-value store. Every key is a register with compare-and-set and
// append. Keys that a bank transfer connects are checked together as one object.
func KV() Model { return mustModel("kv") }

// ListAppend returns the model of Elle's list-append test, whose transactions append to lists
// and read entire lists.
func ListAppend() Model { return mustModel("append") }

// RWRegister returns the model of Elle's rw-register test, whose transactions write and read
// registers.
func RWRegister() Model { return mustModel("rw-register") }

// mustModel looks up by name one of the data types that a history can be checked against, such as a
// register or a set. It panics if there is none with that name.
func mustModel(name string) Model {
	all := Models()
	return all[slices.IndexFunc(all, func(m Model) bool { return m.Name == name })]
}

// ChecksIsolation reports whether [Check] tests histories of this data type against transaction
// isolation levels, such as serializability.
func (m Model) ChecksIsolation() bool { return m.Property == propertyIsolated }

// ChecksLinearizability reports whether linearizability is the property that is checked for client
// histories of m, a data type such as a register or a queue. That is the default if m names no
// property.
func (m Model) ChecksLinearizability() bool {
	return m.Property == propertyLinearizable || m.Property == ""
}

// HasSingleOpTxns reports whether the model represents every read and every addition as a
// transaction with only that operation. That is so for sets, counters and banks.
func (m Model) HasSingleOpTxns() bool {
	return m.Name == "set" || m.Name == "counter" || m.Name == "bank"
}

// Supports reports whether the model has the given kind of operation. The zero Model supports
// every kind.
func (m Model) Supports(kind Kind) bool { return m.Kinds == nil || slices.Contains(m.Kinds, kind) }

// validateHistory returns an error if the history has a kind of operation that the model lacks,
// or several keys although the model has only one.
func (m Model) validateHistory(history History) error {
	for i := range history {
		op := &history[i]
		if !m.Supports(op.Kind) {
			return fmt.Errorf("operation %d is %s, which the model %s does not have%s",
				op.ID, op.Kind.withArticle(), m.Name, suggestModels(history))
		}
		if !m.MultiKey && op.Key != history[0].Key {
			return fmt.Errorf("the model %s has one key, but the history has %q and %q; try the model kv",
				m.Name, history[0].Key, op.Key)
		}
	}
	return nil
}

// suggestModels returns the end of an error message that names the models of linearizability which
// have every operation of the history, or "" if there is none. It never names other models, because
// the kinds of operation do not tell a list from a set or a counter.
func suggestModels(history History) string {
	var names []string
	for _, m := range Models() {
		if m.ChecksLinearizability() && !history.contains(func(op *Operation) bool { return !m.Supports(op.Kind) }) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "; try the model " + strings.Join(names, " or ")
}
