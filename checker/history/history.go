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

// Kind is the type of an operation, which Jepsen calls its function (:f).
type Kind string

// The kinds of operation.
const (
	// Read returns the key's value.
	Read Kind = "read"
	// Write replaces the key's value by Operation.In. Writing the zero Value deletes the key.
	Write Kind = "write"
	// CAS (compare-and-set) replaces the key's value by Operation.In if the value equals
	// Operation.Expected.
	CAS Kind = "cas"
	// Append adds the text in Operation.In to the end of the key's value; a missing value counts as
	// "".
	Append Kind = "append"
	// Transfer is a bank transfer. It subtracts Operation.Amount from the integer stored at
	// Operation.Key, and adds it to the one at Operation.To. It is refused if it would overdraw the
	// account, or if either key holds something other than an integer. An absent value counts as 0.
	// If Operation.ReadKey is set, the transfer atomically reads that key too.
	Transfer Kind = "transfer"
	// Enqueue adds the element in Operation.In to the end of a FIFO queue.
	Enqueue Kind = "enqueue"
	// Dequeue removes and returns the oldest element, or the absent Value if the queue is empty.
	Dequeue Kind = "dequeue"
	// Acquire takes a lock for the client's session, and may return a fencing token.
	Acquire Kind = "acquire"
	// Release frees a lock that the client's session holds.
	Release Kind = "release"
	// Txn is a transaction: a list of reads and writes that should be executed atomically.
	Txn Kind = "transaction"
	// Request is a raw request to an external program that speaks Maelstrom's protocol.
	// Operation.In holds the JSON of the request, and Operation.Out that of the reply. No Model
	// supports this kind; package workloads checks such operations. A request to a
	// protocols.Service has this kind too, and [CheckService] checks it.
	Request Kind = "request"
)

// Outcome says whether an operation took effect, as far as its client knows. The values are
// Jepsen's completion types.
type Outcome string

// The possible outcomes of a client operation.
const (
	// OK means that the operation was executed exactly once, between its invocation and its return,
	// and that its recorded result is valid.
	OK Outcome = "ok"
	// Fail means that the operation did not take effect and never will.
	Fail Outcome = "fail"
	// Info means that the operation is indeterminate, for example because it timed out. It may take
	// effect at any time after Invoke, even long after the client gave up, or never.
	Info Outcome = "info"
)

// Never is the return time of an operation whose client never got a reply. It is allowed only if
// the outcome is unknown (Info).
const Never int64 = math.MaxInt64

// Value is the content of a key. The zero Value is absent: the key was never written, or was
// deleted. An absent value differs from a present empty string.
type Value struct {
	// Text is the string that the key holds. It is "" if the key does not exist.
	Text string
	// Present is false if the key was never written or has been deleted.
	Present bool
}

// Some returns the Value of a key that exists and holds the given text.
func Some(text string) Value { return Value{Text: text, Present: true} }

// String returns the text in quotes, or "null" if the value is absent.
func (v Value) String() string {
	if !v.Present {
		return "null"
	}
	return strconv.Quote(v.Text)
}

// Operation is one request of a client together with its response.
type Operation struct {
	// ID identifies the operation within its history. Negative IDs are reserved for the artificial
	// writes that set the keys' initial values.
	ID int
	// Session identifies the client, like Jepsen's process. Operations of a session may overlap.
	Session uint64
	// Client is the client's name in explanations, or "" to use the session number.
	Client string
	// Node is the name of the node to which the request was last sent, or "" if it is unknown.
	Node string
	// Tried names the nodes of the earlier attempts, in order. It is nil if the request was sent once.
	Tried []string
	// Side is the name of the client's group, usually the side of a network partition that it was
	// on. It is "" if unknown.
	Side string
	// Key is the key that the operation acts on. It may be "" in a history of a single object.
	Key string
	// Kind is the type of the operation, such as read or write. It determines which of the fields
	// for arguments and results apply.
	Kind Kind
	// Expected is the value that a CAS compares the key with.
	Expected Value
	// In is the argument of a Write, CAS, Append or Enqueue: the value to store.
	In Value
	// To is the key of the account that receives the money in a bank transfer.
	To string
	// Amount is the amount of money that a bank transfer moves. It is positive.
	Amount int64
	// MicroOps lists the reads and writes of a Txn in order. Unless the outcome is OK, the results
	// of the reads are unknown and their Out is empty.
	MicroOps []MicroOp
	// ReadKey is a third account that a bank transfer reads in the same transaction, or "" if it
	// reads none.
	ReadKey string
	// Out is the result of a successful Read, Dequeue or Acquire. For a bank transfer that moved
	// its amount, it is the value of the third account that the transfer read, if any.
	Out Value
	// Swapped is true if a CAS replaced the value, or a bank transfer moved the money. A CAS whose
	// comparison failed has the outcome OK with Swapped false, which shows that the key had a
	// different value. The outcome Fail, in contrast, shows only that nothing changed.
	Swapped bool
	// Found is the value with which a failed comparison says that it failed, or absent if its response names none.
	// The checks take such a comparison for a read of that value.
	Found Value
	// Invoke is the time at which the client sent the request. See [Clock] for the unit.
	Invoke int64
	// Return is the time at which the client received the response. If the outcome is Info
	// (Jepsen's word for unknown), it is the time at which the client gave up, or the constant
	// Never.
	Return int64
	// Outcome says whether the operation took effect.
	Outcome Outcome
	// Error names the reason for the outcome Fail or Info, such as "timeout". It may be "".
	// With the outcome OK, only [Operation.RecordMissingKey] sets it.
	Error string
	// Call is nil unless the operation is a Request to a protocols.Service. In and Out then only describe it.
	Call *Call
}

// casOnMissingKey is the Error that marks a Read which was requested as a CAS.
const casOnMissingKey = "cas: key does not exist"

// RecordMissingKey records that a CAS got the response "key does not exist". That says more than a
// failed comparison does, so the operation becomes a Read of the absent value.
func (o *Operation) RecordMissingKey() {
	o.Kind, o.Expected, o.In, o.Error = Read, Value{}, Value{}, casOnMissingKey
}

// IsCASOnMissingKey reports whether the operation is a Read that [Operation.RecordMissingKey] made.
func (o *Operation) IsCASOnMissingKey() bool { return o.Kind == Read && o.Error == casOnMissingKey }

// Fault is a period in which a fault, such as a partition, was active. The consistency checks
// ignore faults; they are only saved with a history and shown in its plots.
type Fault struct {
	// From is the time at which the fault began, in the same unit as the operations' times.
	From int64
	// To is the time at which the fault ended.
	To int64
	// Name is the type of the fault, such as "partition".
	Name string
	// Details describes the fault further, for example by listing nodes. It may be "".
	Details string
}

// MicroOp is one read or write within a transaction, which Elle calls a micro-operation. In the
// models append, rw-register, set and counter every operation is a Txn, and in the model bank
// every read is. The entries of Jepsen's files correspond to MicroOps as follows:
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
// A bank's :f :transfer, :value {:from 0, :to 1, :amount 2} is an Operation of kind Transfer,
// with Swapped set if it is OK. If a test has many sets or counters, its values have the form
// [KEY VALUE] (jepsen.independent), and Key identifies the set or counter.
type MicroOp struct {
	// Key is the key that is read or written.
	Key string
	// Read is true for a read, and false for an append, a write or an add.
	Read bool
	// In is the value that is appended, written or added.
	In string
	// Out is the result of a read. It is meaningful only if the transaction's outcome is OK.
	Out []string
}

// History is the list of the operations of all clients in a run, in any order.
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

// IDs returns the ID of each operation, in the order of h.
func (h History) IDs() []int {
	ids := make([]int, len(h))
	for i := range h {
		ids[i] = h[i].ID
	}
	return ids
}

// idSet returns the set of the operations' IDs.
func (h History) idSet() map[int]bool {
	ids := make(map[int]bool, len(h))
	for i := range h {
		ids[h[i].ID] = true
	}
	return ids
}

// filter returns a copy of the operations for which keep is true. It calls keep twice for each, in
// order to allocate no more than is needed, because operations are large.
func (h History) filter(keep func(*Operation) bool) History {
	count := 0
	for i := range h {
		if keep(&h[i]) {
			count++
		}
	}
	kept := slices.Grow(History(nil), count)
	for i := range h {
		if keep(&h[i]) {
			kept = append(kept, h[i])
		}
	}
	return kept
}

// contains reports whether any operation matches. Unlike slices.ContainsFunc, it copies none.
func (h History) contains(matches func(*Operation) bool) bool {
	for i := range h {
		if matches(&h[i]) {
			return true
		}
	}
	return false
}

// SplitTransactions returns the history's non-transactional operations and its transactions,
// because the two are checked against different consistency models. Operations of kind Request,
// which are arbitrary requests to an external program, are in neither result. If h has only
// non-transactional operations, the first result is h itself and not a copy.
func (h History) SplitTransactions() (single, transactions History) {
	isTxnOrRequest := func(op *Operation) bool { return op.Kind == Txn || op.Kind == Request }
	if !h.contains(isTxnOrRequest) {
		return h, nil
	}
	return h.filter(func(op *Operation) bool { return !isTxnOrRequest(op) }), h.filter(func(op *Operation) bool { return op.Kind == Txn })
}

// Validate returns an error for the first operation that has a duplicate ID or that
// [Operation.Validate] rejects.
func (h History) Validate() error { return h.validateEach("operation", (*Operation).Validate) }

// validateEach returns an error for the first operation that has a duplicate ID or fails the given
// validation function. The argument `noun` is the word for an operation in the error's text, such
// as "transaction".
func (h History) validateEach(noun string, validate func(*Operation) error) error {
	seen := make(map[int]struct{}, len(h))
	for i := range h {
		err := validate(&h[i])
		if _, twice := seen[h[i].ID]; twice {
			err = errors.New("id used twice")
		}
		if err != nil {
			return fmt.Errorf("%s %d: %w", noun, h[i].ID, err)
		}
		seen[h[i].ID] = struct{}{}
	}
	return nil
}

// firstNonRegisterKind returns the first kind of operation in h other than Read, Write and CAS, or
// "" if there is none. It also returns the result of h.Validate.
func (h History) firstNonRegisterKind() (Kind, error) {
	for i := range h {
		if kind := h[i].Kind; kind != Read && kind != Write && kind != CAS {
			return kind, h.Validate()
		}
	}
	return "", h.Validate()
}

// Validate returns an error if the operation has an unknown kind or outcome, returns before it is
// invoked, sets a field that does not apply to its kind and outcome, or has text that is not UTF-8.
func (o *Operation) Validate() error {
	if !o.Kind.IsValid() {
		return fmt.Errorf("unknown kind %q, expected %s", o.Kind, expectedKinds)
	}
	if err := o.validateOutcome(); err != nil {
		return err
	}
	switch {
	case (o.Kind == Append || o.Kind == Enqueue) && !o.In.Present:
		return fmt.Errorf("%s of null, expected a text", o.Kind)
	case (o.returnsValue() || o.Kind == Release) && o.In != Value{}:
		return fmt.Errorf("%s has an input, %v", o.Kind.withArticle(), o.In)
	case o.Kind == Acquire && o.Out.Present && !IsFencingToken(o.Out.Text):
		return fmt.Errorf("an acquire returned %v, expected an integer, its fencing token, or null", o.Out)
	case o.Kind != CAS && (o.Expected != Value{} || o.Swapped && o.Kind != Transfer):
		return fmt.Errorf("%s sets Expected or Swapped, which are for a cas", o.Kind.withArticle())
	case len(o.MicroOps) > 0 && o.Kind != Txn:
		return fmt.Errorf("%s sets MicroOps, which is for a transaction", o.Kind.withArticle())
	case o.Kind != Transfer && (o.To != "" || o.Amount != 0 || o.ReadKey != ""):
		return fmt.Errorf("%s sets To, Amount or ReadKey, which are for a transfer", o.Kind.withArticle())
	case o.Kind == Transfer && (o.In != Value{}):
		return fmt.Errorf("a transfer has an input, %v", o.In)
	case o.Kind == Transfer && (o.To == o.Key || o.Amount <= 0):
		return fmt.Errorf("a transfer of %d from %q to %q, expected an amount above 0 and two keys", o.Amount, o.Key, o.To)
	case o.Kind == Transfer && o.ReadKey != "" && (o.ReadKey == o.Key || o.ReadKey == o.To):
		return fmt.Errorf("a transfer from %q to %q reads %q, expected a third key", o.Key, o.To, o.ReadKey)
	case (!o.returnsValue() && !o.hasReadThirdKey() || o.Outcome != OK) && o.Out != Value{}:
		return fmt.Errorf("a %s with outcome %s has an output, %v", o.Kind, o.Outcome, o.Out)
	case o.Found.Present && !o.isFailedComparison() && (o.Kind != Read || o.Out != o.Found):
		return fmt.Errorf("%s has found %v, which only a failed comparison can", o.Kind.withArticle(), o.Found)
	case o.Found.Present && o.Found == o.Expected:
		return fmt.Errorf("a cas has failed on %v, the very value that it asked for", o.Found)
	case o.Outcome != OK && o.Swapped:
		return fmt.Errorf("a %s with outcome %s has taken effect", o.Kind, o.Outcome)
	}
	for _, text := range [...]string{o.Client, o.Node, o.Side, o.Key, o.To, o.ReadKey, o.Expected.Text, o.In.Text, o.Out.Text, o.Found.Text, o.Error} {
		if text != "" && !utf8.ValidString(text) {
			return fmt.Errorf("%q is not UTF-8", text)
		}
	}
	return nil
}

// validateOutcome returns an error if o.Outcome is not one of the defined outcomes, or contradicts
// the operation's times.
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

// returnsValue reports whether operations of this kind, such as reads, return a value to the
// client. That value is stored in o.Out.
func (o *Operation) returnsValue() bool {
	return o.Kind == Read || o.Kind == Dequeue || o.Kind == Acquire
}

// hasReadThirdKey reports whether the operation is a successful bank transfer that also read a
// third account and returned its value.
func (o *Operation) hasReadThirdKey() bool { return o.Kind == Transfer && o.ReadKey != "" && o.Swapped }

// expectedKinds lists the valid kinds of client operation, for the error message about an invalid
// one.
const expectedKinds = "read, write, cas, append, transfer, enqueue, dequeue, acquire, release or transaction"

// IsValid reports whether k is a kind of operation that the history checkers support.
func (k Kind) IsValid() bool {
	switch k {
	case Read, Write, CAS, Append, Transfer, Enqueue, Dequeue, Acquire, Release, Txn:
		return true
	}
	return false
}

// withArticle returns the kind with its indefinite article, as in "an append", for error messages.
func (k Kind) withArticle() string {
	switch k {
	case Append, Enqueue, Acquire:
		return "an " + string(k)
	}
	return "a " + string(k)
}

// InitialWrites returns artificial writes that set each key to its initial value. Prepend them to a
// history to make [Check] start from these values. The writes have negative IDs, and complete
// before time 0 and before every operation in the given history.
func InitialWrites(values map[string]Value, history History) History {
	began := int64(0)
	for i := range history {
		began = min(began, history[i].Invoke)
	}
	var writes History
	for i, key := range slices.Sorted(maps.Keys(values)) {
		writes = append(writes, Operation{
			ID: -1 - i, Client: initialClient, Key: key, Kind: Write, In: values[key],
			Invoke: began - 2, Return: began - 1, Outcome: OK,
		})
	}
	return writes
}

// initialClient is the client of the InitialWrites.
const initialClient = "the initial state"

// Precedes reports whether the operation had succeeded before another one began.
func (o *Operation) Precedes(other *Operation) bool {
	return o.Outcome == OK && o.Return < other.Invoke
}

// isInitialWrite reports whether the operation is an artificial write that sets a key's initial
// value before the history begins.
func (o *Operation) isInitialWrite() bool { return o.ID < 0 }
