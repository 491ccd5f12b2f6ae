package linear

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Model is a sequential specification: what the answers must be if one
// operation happens after another.
type Model struct {
	Name    string
	Summary string // one line
	kinds   []Kind
	// byKey: every key is a separate object. A history is linearizable if and only if its
	// part on each object is (Herlihy & Wing 1990, locality), so keys are judged one by
	// one.
	byKey bool
	// Promise is what a passing history satisfies, as in "it is linearizable".
	Promise string
	judge   func(ctx context.Context, history History, model Model, options Options) (Result, error)
}

// Models returns all models, by name.
func Models() []Model {
	return []Model{ListAppend(), Bank(), CASRegister(), Counter(), KV(), Lock(), Queue(), Register(), RWRegister(), Set()}
}

// isolated is the promise of models that are judged by isolation levels.
const isolated = "isolated"

// Transactional reports whether the model is judged by levels of isolation.
func (m Model) Transactional() bool { return m.Promise == isolated }

// Linearizable reports whether the model is a sequential specification.
func (m Model) Linearizable() bool { return m.judge == nil }

// singles reports whether a read or an add is a transaction by itself.
func (m Model) singles() bool {
	return slices.Contains([]string{Set().Name, Counter().Name, Bank().Name}, m.Name)
}

// ListAppend is about transactions that append to lists and read them whole: Elle's
// list-append.
func ListAppend() Model {
	return Model{
		Name: "append", Summary: "transactions on lists: append, read",
		kinds: []Kind{Txn}, Promise: isolated, judge: checkTransactions,
	}
}

// RWRegister is about transactions that write and read registers: Elle's rw-register.
func RWRegister() Model {
	return Model{
		Name: "rw-register", Summary: "transactions on registers: write, read",
		kinds: []Kind{Txn}, Promise: isolated, judge: checkTransactions,
	}
}

// Set is about sets to which single elements are added, and which are read whole:
// Jepsen's set and set-full.
func Set() Model {
	return Model{
		Name: "set", Summary: "sets: add, read (each a transaction)",
		kinds: []Kind{Txn}, Promise: isolated, judge: checkTransactions,
	}
}

// Counter is about counters: each read lies within the bounds of what was added.
func Counter() Model {
	return Model{
		Name: "counter", Summary: "counters: add, read (within the bounds of what was added)",
		kinds: []Kind{Txn}, Promise: "within the bounds of what was added", judge: checkTotals,
	}
}

// Bank is about accounts between which money is moved: all reads show the same total,
// and no balance below zero.
func Bank() Model {
	return Model{
		Name: "bank", Summary: "accounts: transfer, read (of all, with a constant total)",
		kinds: []Kind{Transfer, Txn}, Promise: "of constant total", judge: checkTotals,
	}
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

// fits reports the first reason why a history is not one of this model.
func (m Model) fits(history History) error {
	for i := range history {
		op := &history[i]
		if !slices.Contains(m.kinds, op.Kind) {
			return fmt.Errorf("operation %d is %s, which the model %s does not have; %s",
				op.ID, op.Kind.named(), m.Name, hintKind(op.Kind))
		}
		if !m.byKey && op.Key != history[0].Key {
			return fmt.Errorf("the model %s is about one key, but the history has %q and %q; try the model kv",
				m.Name, history[0].Key, op.Key)
		}
	}
	return nil
}

// has reports whether the model has a kind of operation; the zero Model has all.
func (m Model) has(kind Kind) bool { return m.kinds == nil || slices.Contains(m.kinds, kind) }

// expects lists the model's kinds when another one was found.
func (m Model) expects(kind Kind) string {
	names := make([]string, len(m.kinds))
	for i, known := range m.kinds {
		names[i] = string(known)
	}
	return fmt.Sprintf("what the model %s has: %s; %s", m.Name, strings.Join(names, ", "), hintKind(kind))
}

// hintKind names the models that have a kind of operation.
func hintKind(kind Kind) string {
	var names []string
	for _, m := range Models() {
		if slices.Contains(m.kinds, kind) && (kind != Txn || !m.singles()) {
			names = append(names, m.Name)
		}
	}
	return "try the model " + strings.Join(names, " or ")
}
