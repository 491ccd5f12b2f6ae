package history

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"
)

// Kind says what an operation does to its key.
type Kind string

// The kinds of operation.
const (
	// Read returns the key's value.
	Read Kind = "read"
	// Write replaces the value; a write of the absent Value removes the key.
	Write Kind = "write"
	// CAS (compare-and-set) replaces the value by In if it is Expected.
	CAS Kind = "cas"
	// Append adds In to the end of the value; an absent value counts as "".
	Append Kind = "append"
	// Transfer takes Amount from the key, which holds an integer, and adds it to To, unless
	// the key's value would fall below zero or either holds no number. An absent value
	// counts as 0. If it reads a third key, it does so at the same instant.
	Transfer Kind = "transfer"
	// Enqueue puts In at the end of a queue; Dequeue takes the oldest element
	// away and returns it, or the absent Value if there is none.
	Enqueue Kind = "enqueue"
	Dequeue Kind = "dequeue"
	// Acquire takes a lock for the session, and may return a fencing token;
	// Release gives it back.
	Acquire Kind = "acquire"
	Release Kind = "release"
	// Txn is a transaction: it does its Steps at once, or is meant to. See Step for
	// what they are in each model of transactions.
	Txn Kind = "transaction"
	// Request is a request to a foreign program, with its JSON in In and that of the reply in
	// Out. No model has it: package checker/history/workloads judges it.
	Request Kind = "request"
)

// Outcome is what the client learnt of its operation.
type Outcome string

// The outcomes.
const (
	// OK: the operation took effect once, between Invoke and Return, and
	// answered what Out or Swapped says.
	OK Outcome = "ok"
	// Fail: the operation surely did not and never will take effect.
	Fail Outcome = "fail"
	// Info: unknown. It took effect at some time after Invoke, perhaps long
	// after the client gave up, or not at all.
	Info Outcome = "info"
)

// Never is the Return of an operation whose client never got a reply. It is allowed only
// with the outcome Info.
const Never int64 = math.MaxInt64

// Value is what a key holds. The zero Value is the absent one: nothing was
// written, or the key was removed. It differs from the present empty text.
type Value struct {
	Text    string
	Present bool
}

// Some returns the present Value with the given text.
func Some(text string) Value { return Value{Text: text, Present: true} }

// String returns the quoted text, or null.
func (v Value) String() string {
	if !v.Present {
		return "null"
	}
	return strconv.Quote(v.Text)
}

// Operation is one request of a client and what became of it.
type Operation struct {
	// ID is unique in its history.
	ID int
	// Session is the client; sessions need not be strictly sequential.
	Session uint64
	// Client is the client's name, "" if it has none.
	Client string
	// Node is the node asked, Side its side of the partition; "" if unknown.
	Node, Side string
	// Key is "" where a history is about one register without a name.
	Key  string
	Kind Kind
	// Expected is what a CAS compares with.
	Expected Value
	// In is what a Write or CAS writes, an Append appends, an Enqueue enqueues.
	In Value
	// To is the second key of a Transfer, Amount what it moves, above 0.
	To     string
	Amount int64
	// MicroOps is what a Txn does, in order. If the Txn is not OK, its reads are unknown and
	// Out is empty in its steps.
	MicroOps []MicroOp
	// ReadKey is a third key that a Transfer looks at, "" if it does not.
	ReadKey string
	// Out is what a Read, Dequeue or Acquire with the outcome OK returned, and
	// what a Transfer that moved its amount found at Look.
	Out Value
	// Swapped reports whether a CAS with the outcome OK replaced the value, and
	// whether a Transfer moved the amount. A comparison that was made and failed
	// is OK and not Swapped; Fail says only that nothing was changed.
	Swapped bool
	// Invoke and Return bound the operation in virtual nanoseconds. The
	// interval is closed: operations that touch are concurrent. With Info,
	// Return is when the client gave up, or Never.
	Invoke, Return int64
	Outcome        Outcome
	// Error is the kind of error behind Fail or Info, "" if there is none.
	Error string
}

// MicroOp is one read or change within a transaction. Every operation of the models append,
// rw-register, set and counter is a Txn, even if it stands alone in a file, and so is a
// read of the model bank. In Jepsen's files they look like this:
//
//	append       [:append :x 1]         {Key: "x", In: "1"}
//	             [:r :x [1 2]]          {Key: "x", Read: true, Out: ["1", "2"]}; nil or []: no Out
//	rw-register  [:w :x 1]              {Key: "x", In: "1"}
//	             [:r :x 1]              {Key: "x", Read: true, Out: ["1"]}; nil: no Out
//	set          :f :add, :value 1      {Key: "", In: "1"}, the only step of its Txn
//	             :f :read, :value #{1}  {Key: "", Read: true, Out: ["1"]}, likewise, in any order
//	counter      :f :add, :value 2      {Key: "", In: "2"}, likewise; a whole number, of any sign
//	             :f :read, :value 7     {Key: "", Read: true, Out: ["7"]}, likewise
//	bank         :f :read, :value {0 9, 1 1}
//	                                    {Key: "0", Read: true, Out: ["9"]} and {Key: "1", …}
//
// A bank's :f :transfer, :value {:from 0, :to 1, :amount 2} is an Operation of the kind
// Transfer; Swapped, if it is OK. Where many sets or counters are tested, and a value is
// [KEY VALUE] (jepsen.independent), Key says which.
type MicroOp struct {
	Key  string
	Read bool
	// In is what is appended, written or added, Out what was read. Reads with an unknown
	// answer occur only in transactions that are not OK.
	In  string
	Out []string
}

// History is what clients saw, in any order.
type History []Operation

// Keys returns the keys of the history, each once, in increasing order.
func (h History) Keys() []string {
	seen := make(map[string]struct{})
	for i := range h {
		for _, step := range h[i].MicroOps {
			seen[step.Key] = struct{}{}
		}
		if h[i].Kind != Txn {
			seen[h[i].Key] = struct{}{}
		}
		if h[i].Kind == Transfer {
			seen[h[i].To] = struct{}{}
			if h[i].ReadKey != "" {
				seen[h[i].ReadKey] = struct{}{}
			}
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// IDs returns the IDs of the operations, in their order.
func (h History) IDs() []int {
	ids := make([]int, len(h))
	for i := range h {
		ids[i] = h[i].ID
	}
	return ids
}

// idSet returns the IDs of the operations.
func (h History) idSet() map[int]bool {
	ids := make(map[int]bool, len(h))
	for i := range h {
		ids[h[i].ID] = true
	}
	return ids
}

// SplitTransactions separates non-transactions from transactions; a Request is in neither part. A
// history with nothing to remove is not copied.
func (h History) SplitTransactions() (single, transactions History) {
	apart := func(op Operation) bool { return op.Kind == Txn || op.Kind == Request }
	if !slices.ContainsFunc(h, apart) {
		return h, nil
	}
	for i := range h {
		if h[i].Kind == Txn {
			transactions = append(transactions, h[i])
		}
	}
	return slices.DeleteFunc(slices.Clone(h), apart), transactions
}

// Validate returns the first defect in an operation that makes the history meaningless: an
// ID used twice, a kind or outcome that does not exist, a return before the invocation, or
// a field that its kind does not have.
func (h History) Validate() error { return h.validateEach("operation", (*Operation).Validate) }

// validateEach returns the first defect found; called names the items.
func (h History) validateEach(called string, find func(*Operation) error) error {
	seen := make(map[int]struct{}, len(h))
	for i := range h {
		err := find(&h[i])
		if _, twice := seen[h[i].ID]; twice {
			err = errors.New("id used twice")
		}
		if err != nil {
			return fmt.Errorf("%s %d: %w", called, h[i].ID, err)
		}
		seen[h[i].ID] = struct{}{}
	}
	return nil
}

// firstNonRegisterKind returns the first kind of operation that leaves values which nobody
// wrote, "" if there is none; the error is that of Validate.
func (h History) firstNonRegisterKind() (Kind, error) {
	for i := range h {
		if kind := h[i].Kind; kind != Read && kind != Write && kind != CAS {
			return kind, h.Validate()
		}
	}
	return "", h.Validate()
}

func (o *Operation) Validate() error {
	if !o.Kind.IsValid() {
		return fmt.Errorf("op %q, expected %s", o.Kind, expectedKinds)
	}
	if err := o.validateOutcome(); err != nil {
		return err
	}
	switch {
	case (o.Kind == Append || o.Kind == Enqueue) && !o.In.Present:
		return fmt.Errorf("%s of null, expected a text", o.Kind)
	case (o.returnsValue() || o.Kind == Release) && o.In != Value{}:
		return fmt.Errorf("%s has an input, %v", o.Kind.withArticle(), o.In)
	case o.Kind == Acquire && o.Out.Present && !isToken(o.Out.Text):
		return fmt.Errorf("an acquire returned %v, expected an integer, its fencing token, or null", o.Out)
	case o.Kind != CAS && (o.Expected != Value{} || o.Swapped && o.Kind != Transfer):
		return fmt.Errorf("a %s has what only a cas has: an expected value or a swap", o.Kind)
	case len(o.MicroOps) > 0 && o.Kind != Txn:
		return fmt.Errorf("a %s has what only a transaction has: steps", o.Kind)
	case o.Kind != Transfer && (o.To != "" || o.Amount != 0 || o.ReadKey != ""):
		return fmt.Errorf("a %s has what only a transfer has: a second key, an amount or a key to look at", o.Kind)
	case o.Kind == Transfer && (o.In != Value{}):
		return fmt.Errorf("a transfer has an input, %v", o.In)
	case o.Kind == Transfer && (o.To == o.Key || o.Amount <= 0):
		return fmt.Errorf("a transfer of %d from %q to %q, expected an amount above 0 and two keys", o.Amount, o.Key, o.To)
	case o.Kind == Transfer && o.ReadKey != "" && (o.ReadKey == o.Key || o.ReadKey == o.To):
		return fmt.Errorf("a transfer from %q to %q that looks at %q, expected a third key", o.Key, o.To, o.ReadKey)
	case (!o.returnsValue() && !o.hasReadThirdKey() || o.Outcome != OK) && o.Out != Value{}:
		return fmt.Errorf("a %s with outcome %s has an output, %v", o.Kind, o.Outcome, o.Out)
	case o.Outcome != OK && o.Swapped:
		return fmt.Errorf("a %s with outcome %s has taken effect", o.Kind, o.Outcome)
	}
	for _, text := range [...]string{o.Client, o.Node, o.Side, o.Key, o.To, o.ReadKey, o.Expected.Text, o.In.Text, o.Out.Text, o.Error} {
		if !utf8.ValidString(text) {
			return fmt.Errorf("%q is not UTF-8", text)
		}
	}
	return nil
}

// validateOutcome also checks the fields of transactions.
func (o *Operation) validateOutcome() error {
	switch {
	case o.Outcome != OK && o.Outcome != Fail && o.Outcome != Info:
		return fmt.Errorf("outcome %q, expected ok, fail or info", o.Outcome)
	case o.Return < o.Invoke:
		return fmt.Errorf("return %d is before invoke %d", o.Return, o.Invoke)
	case o.Return == Never && o.Outcome != Info:
		return fmt.Errorf("never returned, yet its outcome is %s; expected info", o.Outcome)
	}
	return nil
}

// returnsValue reports whether an operation is one that asks for a value.
func (o *Operation) returnsValue() bool {
	return o.Kind == Read || o.Kind == Dequeue || o.Kind == Acquire
}

// hasReadThirdKey reports whether an operation is a transfer that has found out what another key holds.
func (o *Operation) hasReadThirdKey() bool { return o.Kind == Transfer && o.ReadKey != "" && o.Swapped }

// expectedKinds names all kinds in an error.
const expectedKinds = "read, write, cas, append, transfer, enqueue, dequeue, acquire, release or txn"

// IsValid reports whether it is one of the kinds.
func (k Kind) IsValid() bool {
	switch k {
	case Read, Write, CAS, Append, Transfer, Enqueue, Dequeue, Acquire, Release, Txn:
		return true
	}
	return false
}

// withArticle is the kind with its article.
func (k Kind) withArticle() string {
	switch k {
	case Append, Enqueue, Acquire:
		return "an " + string(k)
	}
	return "a " + string(k)
}
