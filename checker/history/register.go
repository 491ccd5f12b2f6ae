package history

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"quorumlab/protocols/i18n"
)

// valueID is a small integer that stands for a Value within one check.
type valueID int

// absentID is the number that stands for the value of a key that does not exist.
const absentID valueID = 0

// register is the sequential specification of one key with reads, writes, compare-and-set and
// appends. Its state is a valueID, so comparing states is cheap however large the values are.
type register struct {
	// values holds all distinct values of the register, indexed by the small integers that stand
	// for them.
	values []Value
	// ids maps each value to the small integer that stands for it.
	ids map[Value]valueID
	// concatCache maps the IDs of a value and of an appended text to the ID of their concatenation.
	concatCache map[[2]valueID]valueID
	// comparedTexts is the sorted list of the values that reads returned or that a CAS expected. An
	// append whose result is not a prefix of any of them can never be observed, so the search for a
	// linearization treats all such results as one state. If the list is nil, it keeps them
	// distinct.
	comparedTexts []string
	// numOK is the number of successful operations in the history being checked.
	numOK int32
	// classOf maps the ID of each operation with an unknown outcome to its group of operations with
	// the same effect. Those are interchangeable in the search for a linearization.
	classOf map[int]classMember
	// placedCounts gives a number to each vector of counts, so that a state of the search for a
	// linearization can hold the number instead. A vector says how many operations with an unknown
	// outcome have been linearized from each group with the same effect.
	placedCounts vectorInterner[int32]
	// representatives maps each value's ID to the ID that the search for a linearization uses for
	// it. All values that no read or CAS in the history can observe share one ID.
	representatives []valueID
}

// registerInput is an operation on a register together with its response, in the form that the
// linearizability checker Porcupine passes to the model.
type registerInput struct {
	kind Kind
	// in is the value that the operation writes or appends, and expected the value that a CAS
	// compares with.
	in, expected valueID
	// class is set if the operation's outcome is unknown. It identifies the other operations with
	// an unknown outcome that have the same effect, and so are interchangeable with this one.
	class classMember
	// hasResponse is true if the operation's response is known. Otherwise out and swapped, which
	// says whether a CAS succeeded, are not checked.
	hasResponse bool
	// out is the value that a read returned.
	out     valueID
	swapped bool
}

// newRegister returns the sequential specification of a register, for checking linearizability. The
// values of a history's operations are added to it later.
func newRegister() *register {
	return &register{
		values:      []Value{absentID: {}, unobservableID: {}}, // unobservableID has no entry in ids
		ids:         map[Value]valueID{{}: absentID},
		concatCache: make(map[[2]valueID]valueID),
	}
}

// intern returns the small integer that stands for the value v, and assigns a new one if v has none
// yet.
func (r *register) intern(v Value) valueID {
	id, ok := r.ids[v]
	if !ok {
		id = valueID(len(r.values))
		r.values = append(r.values, v)
		r.ids[v] = id
	}
	return id
}

// unobservableID is the ID shared by all register values that no operation in the history can
// observe, even after further appends. Such a value is not a prefix of any value that a read
// returned or a compare-and-set expected. The search for a linearization need not tell these values
// apart.
const unobservableID valueID = 1

// concat models an append to the register. Values are represented by IDs: `current` identifies the
// register's value, `suffix` the appended text, and the result their concatenation. All
// concatenations that no read or CAS in the history can observe share one ID. Otherwise every order
// of the appends would be a separate state in the search for a linearization.
func (r *register) concat(current, suffix valueID) valueID {
	if r.values[suffix].Text == "" || current == unobservableID {
		return current // Appending "" leaves even an absent key unchanged.
	}
	pair := [2]valueID{current, suffix}
	id, ok := r.concatCache[pair]
	if !ok {
		joined := r.values[current].Text + r.values[suffix].Text
		if r.comparedTexts == nil || r.isComparedPrefix(joined) {
			id = r.intern(Some(joined))
		} else {
			id = unobservableID
		}
		r.concatCache[pair] = id
	}
	return id
}

// isComparedPrefix reports whether text is a prefix of some value that a read in the history
// returned or that a compare-and-set expected. If not, no operation can observe text, even after
// further appends.
func (r *register) isComparedPrefix(text string) bool {
	at, _ := slices.BinarySearch(r.comparedTexts, text)
	return at < len(r.comparedTexts) && strings.HasPrefix(r.comparedTexts[at], text)
}

// collectComparedTexts fills r.comparedTexts with the values that the reads in ops returned and
// that the CAS operations expected.
func (r *register) collectComparedTexts(ops History) {
	r.comparedTexts = make([]string, 0, len(ops))
	for i := range ops {
		if v, observes := ops[i].observedValue(); observes {
			r.comparedTexts = append(r.comparedTexts, v.Text)
		} else if ops[i].isFailedComparison() {
			r.comparedTexts = append(r.comparedTexts, ops[i].Expected.Text)
		}
	}
	slices.Sort(r.comparedTexts)
}

// apply executes an operation on the register. It reports whether the recorded response is possible
// in the given state, and returns the next state.
func (r *register) apply(state valueID, in registerInput) (bool, valueID) {
	switch in.kind {
	case Read:
		return !in.hasResponse || in.out == state, state
	case Write:
		return true, in.in
	case Append:
		return true, r.concat(state, in.in)
	case CAS:
		equal := state == in.expected
		if in.hasResponse && in.swapped != equal {
			return false, state
		}
		if equal {
			return true, in.in
		}
		return true, state
	}
	panic("history: a register has no operation of kind " + string(in.kind))
}

// displayModel returns the model with which the linearizability checker Porcupine draws its HTML
// visualization, showing the register's exact value in each state. The search for a linearization
// normally treats values that no read can tell apart as one. displayModel turns that off in r, so r
// must not be used for a search afterwards.
func (r *register) displayModel(render func(i18n.Message) string) porcupine.Model {
	r.comparedTexts = nil
	clear(r.concatCache)
	model := newPorcupineModel(absentID, r.apply, func(v valueID) int { return int(v) })
	model.DescribeState = func(state any) string { return r.values[state.(valueID)].String() }
	return model
}

// input converts an operation and its response to the form that the register's Porcupine model
// takes, with values replaced by small integers.
func (r *register) input(op *Operation) any {
	return registerInput{
		kind: op.Kind, in: r.intern(op.In), expected: r.intern(op.Expected), class: r.classOf[op.ID],
		hasResponse: op.Outcome == OK, out: r.intern(op.Out), swapped: op.Swapped,
	}
}

// The rest of this file prunes the search on a register. The function prepare must keep an
// indeterminate write if a failed CAS may depend on it, and k such writes multiply the work by up
// to 2^k. The search therefore skips an order whenever an equivalent one is sure to be tried. The
// three rules rely on the fact that an indeterminate operation can move to any later position,
// and is harmless at the very end.
//
//   - An indeterminate operation is placed only where it changes the value and the next operation
//     is not a plain write. Anywhere else it might as well come at the end.
//   - Indeterminate operations with the same effect form a class, and are placed in the order of
//     their invocations, because they can swap places.
//   - All values that no response is compared with are equivalent, which makes the classes larger.
//
// If any linearization exists, one survives all three rules: take those with the fewest
// indeterminate operations before the end, and among them the one with each class in order.

// searchState is the state of the search for a linearization of a register's operations. Besides
// the value, it holds what is needed to skip equivalent orders. It is kept small because a search
// creates very many.
type searchState struct {
	// value is the small integer that stands for the register's current value.
	value int32
	// remainingOK is the number of operations with the outcome OK that are not linearized yet.
	remainingOK int32
	// placedCounts is the ID of a vector of counts that is stored in register.placedCounts.
	// Operations with an unknown outcome are grouped by their effect, such as writing the value 3.
	// The vector says how many operations of each group have been linearized so far.
	placedCounts int32
	// valueUnobserved is true if the last operation linearized so far has an unknown outcome and
	// wrote the register's current value.
	valueUnobserved bool
}

// classMember locates an operation with an unknown outcome in its class: the set of such operations
// that have the same effect, and so are interchangeable. It is zero for a successful operation.
type classMember struct {
	indeterminate bool
	id            int32 // id is the number of the class.
	rank          int32 // rank is the number of operations in the class that were invoked earlier.
}

// classifyIndeterminate groups the operations with an unknown outcome into classes with the same
// effect, so that the search for a linearization can skip equivalent orders. It also counts the
// other operations. The operations must be sorted by invocation.
func (r *register) classifyIndeterminate(ops History) {
	type effect struct {
		kind         Kind
		in, expected valueID
	}
	classes := map[effect]int32{}
	var total []int32
	r.classOf, r.numOK = map[int]classMember{}, 0
	for i := range ops {
		op := &ops[i]
		if op.Outcome == OK {
			r.numOK++
			continue
		}
		does := effect{kind: op.Kind, in: r.intern(op.In), expected: r.intern(op.Expected)}
		if op.Kind != Append {
			does.in = r.representative(does.in)
		}
		class, known := classes[does]
		if !known {
			class = int32(len(classes))
			classes[does] = class
			total = append(total, 0)
		}
		r.classOf[op.ID] = classMember{indeterminate: true, id: class, rank: total[class]}
		total[class]++
	}
	r.placedCounts.intern(make([]int32, len(total)))
}

// representative returns the ID that the search for a linearization uses for a register value. That
// is the value's own ID, unless no read or CAS in the history can observe the value; all such
// values share one ID.
func (r *register) representative(state valueID) valueID {
	for int(state) >= len(r.representatives) {
		id := valueID(len(r.representatives))
		if id != absentID && !r.isComparedPrefix(r.values[id].Text) {
			id = unobservableID
		}
		r.representatives = append(r.representatives, id)
	}
	return r.representatives[state]
}

// searchModel returns the sequential specification of the register, in the form that the
// linearizability checker Porcupine needs. To shorten the search, the specification rejects some
// orders of operations that are equivalent to an order that it accepts.
func (r *register) searchModel() porcupine.Model {
	return newPorcupineModel(searchState{remainingOK: r.numOK}, r.searchStep, func(at searchState) int { return int(at.value) })
}

// searchStep is the step function of the linearizability search on one register. It applies the
// operation `in` to the search state `at`, and returns the resulting state. ok is false if the
// operation's response is impossible in that state. To prune the search, ok is also false if an
// equivalent order of operations is tried anyway.
func (r *register) searchStep(at searchState, in registerInput) (ok bool, next searchState) {
	ok, value := r.apply(valueID(at.value), in)
	if !ok || in.kind == Write && at.valueUnobserved && at.remainingOK > 0 {
		return false, at
	}
	next = searchState{value: int32(r.representative(value)), remainingOK: at.remainingOK, placedCounts: at.placedCounts}
	switch {
	case !in.class.indeterminate:
		next.remainingOK--
		return true, next
	case at.remainingOK == 0: // All responses are explained, so the remaining order is irrelevant.
		return true, next
	case next.value == at.value, r.placedCounts.vectors[at.placedCounts][in.class.id] != in.class.rank:
		return false, at
	}
	placed := slices.Clone(r.placedCounts.vectors[at.placedCounts])
	placed[in.class.id]++
	next.placedCounts, next.valueUnobserved = int32(r.placedCounts.intern(placed)), true
	return true, next
}
