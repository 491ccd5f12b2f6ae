package history

import (
	"fmt"
	"slices"
	"strings"
)

// Model is a sequential specification: what the answers must be if one
// operation happens after another.
type Model struct {
	Name    string
	Summary string // one line
	Kinds   []Kind
	// MultiKey: every key is a separate object. A history is linearizable if and only if its
	// part on each object is (Herlihy & Wing 1990, locality), so keys are judged one by
	// one.
	MultiKey bool
	// Property is what a passing history satisfies, as in "it is isolated"; "" stands for
	// linearizable.
	Property string
}

// Models returns all models, by name. At first a register is absent, a queue is empty, and a
// lock is free.
func Models() []Model {
	txn := []Kind{Txn}
	return []Model{
		{Name: "append", Summary: "transactions on lists: append, read", Kinds: txn, Property: isolated},
		// All reads show the same total, and no balance below zero.
		{Name: "bank", Summary: "accounts: transfer, read (of all, with a constant total)", Kinds: []Kind{Transfer, Txn}, Property: "of constant total"},
		{Name: "cas", Summary: "one register: read, write, compare-and-set", Kinds: []Kind{Read, Write, CAS}},
		{Name: "counter", Summary: "counters: add, read (within the bounds of what was added)", Kinds: txn, Property: "within the bounds of what was added"},
		{Name: "kv", Summary: "many keys: read, write, compare-and-set, append, transfer", Kinds: []Kind{Read, Write, CAS, Append, Transfer}, MultiKey: true},
		// Like Jepsen's mutex: acquired only when free, released only by the session that holds
		// it. Fencing tokens increase (Kleppmann: How to do distributed locking, 2016).
		{Name: "lock", Summary: "locks, with fencing tokens or without: acquire, release", Kinds: []Kind{Acquire, Release}, MultiKey: true},
		// A dequeue returns the oldest element, or nothing if the queue is empty.
		{Name: "queue", Summary: "FIFO queues: enqueue, dequeue", Kinds: []Kind{Enqueue, Dequeue}, MultiKey: true},
		{Name: "register", Summary: "one register: read, write", Kinds: []Kind{Read, Write}},
		{Name: "rw-register", Summary: "transactions on registers: write, read", Kinds: txn, Property: isolated},
		// Single elements are added, and sets are read whole: Jepsen's set and set-full.
		{Name: "set", Summary: "sets: add, read (each a transaction)", Kinds: txn, Property: isolated},
	}
}

// isolated is the promise of models that are judged by isolation levels.
const isolated = "isolated"

// ChecksIsolation reports whether the model is judged by levels of isolation.
func (m Model) ChecksIsolation() bool { return m.Property == isolated }

// ChecksLinearizability reports whether the model is a sequential specification.
func (m Model) ChecksLinearizability() bool { return m.Property == "" }

// HasSingleOpTxns reports whether a read or an add is a transaction by itself.
func (m Model) HasSingleOpTxns() bool {
	return m.Name == "set" || m.Name == "counter" || m.Name == "bank"
}

// KV is a key-value store: every key is a register of its own, with compare-and-set and
// append; a transfer joins two of them into one object.
func KV() Model { return mustModel("kv") }

// ListAppend is about transactions that append to lists and read them whole: Elle's
// list-append.
func ListAppend() Model { return mustModel("append") }

// RWRegister is about transactions that write and read registers: Elle's rw-register.
func RWRegister() Model { return mustModel("rw-register") }

func mustModel(name string) Model {
	all := Models()
	return all[slices.IndexFunc(all, func(m Model) bool { return m.Name == name })]
}

// ModelByName returns the model of that name, or an error that lists all.
func ModelByName(name string) (Model, error) {
	var names []string
	for _, m := range Models() {
		if m.Name == name {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return Model{}, fmt.Errorf("unknown model %q, expected one of %s", name, strings.Join(names, ", "))
}

// validateHistory reports the first reason why a history is not one of this model.
func (m Model) validateHistory(history History) error {
	for i := range history {
		op := &history[i]
		if !slices.Contains(m.Kinds, op.Kind) {
			return fmt.Errorf("operation %d is %s, which the model %s does not have; %s",
				op.ID, op.Kind.withArticle(), m.Name, hintKind(op.Kind))
		}
		if !m.MultiKey && op.Key != history[0].Key {
			return fmt.Errorf("the model %s is about one key, but the history has %q and %q; try the model kv",
				m.Name, history[0].Key, op.Key)
		}
	}
	return nil
}

// Supports reports whether the model has a kind of operation; the zero Model has all.
func (m Model) Supports(kind Kind) bool { return m.Kinds == nil || slices.Contains(m.Kinds, kind) }

// expects lists the model's kinds when another one was found.
func (m Model) expects(kind Kind) string {
	names := make([]string, len(m.Kinds))
	for i, known := range m.Kinds {
		names[i] = string(known)
	}
	return fmt.Sprintf("what the model %s has: %s; %s", m.Name, strings.Join(names, ", "), hintKind(kind))
}

// hintKind names the models that have a kind of operation.
func hintKind(kind Kind) string {
	var names []string
	for _, m := range Models() {
		if slices.Contains(m.Kinds, kind) && (kind != Txn || !m.HasSingleOpTxns()) {
			names = append(names, m.Name)
		}
	}
	return "try the model " + strings.Join(names, " or ")
}
